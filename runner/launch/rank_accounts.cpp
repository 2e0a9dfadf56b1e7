#include "runner/launch/rank_accounts.hpp"

#include <algorithm>
#include <limits>
#include <type_traits>
#include <utility>

#include "core/process/interval_clock.hpp"
#include "parallel/transport/mpi/mpi_error.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"

namespace prl {
namespace {

static_assert(std::is_trivially_copyable_v<ThreadTimes>, "crosses as bytes");

constexpr const char* kGatherAccounts = "gather the time accounts";

std::optional<std::vector<ThreadTimes>> gathered_accounts;

// MPI's blocking calls spin, which would take the cores that rank 0's final evaluation needs.
template <typename Start>
void run_collective(const MpiSession& session, const Start& start) {
  MPI_Request request = MPI_REQUEST_NULL;
  check_mpi(start(&request), kGatherAccounts);
  session.ring_host();
  session.waiting().until([&request] {
    int finished = 0;
    check_mpi(MPI_Test(&request, &finished, MPI_STATUS_IGNORE), kGatherAccounts);
    return finished != 0;
  });
}  // NOLINT(clang-analyzer-optin.mpi.MPI-Checker): it does not know that MPI_Test finishes a request

template <typename Value>
Value value_of_rank_0(const MpiSession& session, Value value) {
  run_collective(session, [&](MPI_Request* request) {
    return MPI_Ibcast(&value, sizeof(value), MPI_BYTE, 0, session.communicator(), request);
  });
  return value;
}

// By how much this host's monotonic clock is ahead of rank 0's. The fastest of a few messages has the least delay in it.
double seconds_ahead_of_rank_0(const MpiSession& session) {
  constexpr int kTries = 5;
  if (session.ranks_on_host() == session.size()) return 0.0;
  double least = std::numeric_limits<double>::infinity();
  for (int i = 0; i < kTries; ++i) {
    run_collective(session, [&](MPI_Request* request) { return MPI_Ibarrier(session.communicator(), request); });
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

  const auto bytes = static_cast<int>(threads.size() * sizeof(ThreadTimes));
  std::vector<int> sizes(static_cast<std::size_t>(session.size()));
  run_collective(session, [&](MPI_Request* request) {
    return MPI_Igather(&bytes, 1, MPI_INT, sizes.data(), 1, MPI_INT, 0, session.communicator(), request);
  });
  std::vector<int> offsets = {0};
  for (const int size : sizes) offsets.push_back(offsets.back() + size);
  std::vector<ThreadTimes> all(static_cast<std::size_t>(offsets.back()) / sizeof(ThreadTimes));
  run_collective(session, [&](MPI_Request* request) {
    return MPI_Igatherv(threads.data(), bytes, MPI_BYTE, all.data(), sizes.data(), offsets.data(), MPI_BYTE, 0,
                        session.communicator(), request);
  });
  gathered_accounts.reset();
  if (std::ranges::count(sizes, 0) == 0) gathered_accounts = std::move(all);
}

std::optional<std::vector<ThreadTimes>> take_gathered_accounts() {
  return std::exchange(gathered_accounts, std::nullopt);
}

}  // namespace prl
