#include "runner/launch/rank_accounts.hpp"

#include <algorithm>
#include <limits>
#include <type_traits>
#include <utility>

#include "core/process/interval_clock.hpp"
#include "parallel/transport/mpi/mpi_collectives.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"

namespace prl {
namespace {



std::optional<std::vector<ThreadTimes>> gathered_accounts;

// By how much this host's monotonic clock is ahead of rank 0's. The fastest of a few messages has the least delay in it.
double seconds_ahead_of_rank_0(const MpiSession& session) {
  constexpr int kTries = 5;
  if (session.ranks_on_host() == session.size()) return 0.0;
  double least = std::numeric_limits<double>::infinity();
  for (int i = 0; i < kTries; ++i) {
    await_all_ranks(session);
    const double sent_at = value_of_rank_0(session, monotonic_seconds());
    least = std::min(least, monotonic_seconds() - sent_at);
  }
  return least;
}

// The thread may lose its core between the two readings, which can only make the difference smaller.
double account_clock_ahead_of_monotonic() {
  constexpr int kTries = 3;
  double most = -std::numeric_limits<double>::infinity();
  for (int i = 0; i < kTries; ++i) {
    const double of_account = account_seconds();
    most = std::max(most, of_account - monotonic_seconds());
  }
  return most;
}

TimeSpan shifted(TimeSpan span, double seconds) { return {span.begin + seconds, span.end + seconds}; }

TimeSpan span_on_this_rank(const MpiSession& session) {
  const TimeSpan monotonic = value_of_rank_0(session, shifted(timed_span(), -account_clock_ahead_of_monotonic()));
  const double host_ahead = seconds_ahead_of_rank_0(session);
  if (session.rank() == 0) return timed_span();
  return shifted(monotonic, host_ahead + account_clock_ahead_of_monotonic());
}

}  // namespace

void gather_accounts(const MpiSession& session) {
  std::vector<ThreadTimes> threads = read_accounts(span_on_this_rank(session)).value_or(std::vector<ThreadTimes>());
  for (ThreadTimes& thread : threads) thread.rank = session.rank();

  const std::vector<std::vector<ThreadTimes>> by_rank = gather_on_rank_0<ThreadTimes>(session, threads);
  gathered_accounts.reset();
  if (by_rank.empty() || std::ranges::any_of(by_rank, [](const auto& of_rank) { return of_rank.empty(); })) return;
  std::vector<ThreadTimes>& all = gathered_accounts.emplace();
  for (const std::vector<ThreadTimes>& of_rank : by_rank) all.insert(all.end(), of_rank.begin(), of_rank.end());
}

std::optional<std::vector<ThreadTimes>> take_gathered_accounts() {
  return std::exchange(gathered_accounts, std::nullopt);
}

}  // namespace prl
