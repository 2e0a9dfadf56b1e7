#include "runner/launch/run_accounting.hpp"

#include <algorithm>
#include <limits>
#include <tuple>
#include <type_traits>
#include <utility>

#include "core/accounting/cpu_history.hpp"
#include "core/accounting/run_accounts.hpp"
#include "core/process/interval_clock.hpp"
#include "parallel/transport/mpi/mpi_collectives.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"
#include "runner/config/learner_choice.hpp"
#include "runner/config/mode_descriptor.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/io/record_sections.hpp"

namespace prl {
namespace {

// Only rank 0 has them, and only if every rank had accounts.
std::optional<std::vector<ThreadTimes>> gathered_accounts;

// The lead of this host's monotonic clock over rank 0's. The fastest of a few messages has the least delay in it.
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

WorkDivision work_division_of(const RunConfiguration& c) {
  const ModeDescriptor& mode = c.mode;
  const int actors = c.workers * c.threads_per_worker;
  const int learners = mode.learner_threads;
  return {.ideal_speedup = mode.learner_beside_workers ? actors + learners : std::max(actors, learners),
          .actors = actors,
          .threads_per_worker = c.threads_per_worker,
          .side_by_side = mode.learner_beside_workers || mode.asynchronous,
          .actors_in_step = !mode.asynchronous,
          .central_inference = mode.central_inference,
          .across_hosts = mode.uses_mpi && ranks_span_hosts()};
}

bool begins_with_warm_up(const RunConfiguration& c) { return rounds_done_before(c) < c.warmup_rounds; }

// Actors know that the warm-up is over when steps first cost something, which --cost-rounds can put off.
bool actors_see_end_of_warm_up(const RunConfiguration& c) { return c.pays_step_cost(c.warmup_rounds); }

void sort_and_number(std::vector<ThreadTimes>& threads, int process_of_leader) {
  std::ranges::stable_sort(threads, {}, [process_of_leader](const ThreadTimes& thread) {
    return std::tuple(thread.rank, thread.process != process_of_leader, thread.process,
                      !thread.has(ThreadRole::kLeader));
  });
  std::pair last(0, process_of_leader);
  int number = 0;
  for (ThreadTimes& thread : threads) {
    const std::pair place(thread.rank, thread.process);
    if (place != last) ++number;
    last = place;
    thread.process = number;
  }
}

StepCounts counts_of_all(const std::vector<ThreadTimes>& threads) {
  StepCounts all;
  for (const ThreadTimes& thread : threads) {
    all.steps += thread.counts.steps;
    all.resets += thread.counts.resets;
    all.timed_resets = all.timed_resets || thread.counts.timed_resets;
    all.times.add(thread.counts.times);
  }
  return all;
}

std::vector<std::string> merged_parts(const RunConfiguration& c, const StepCounts& counts) {
  std::vector<std::string> merged;
  if (!counts.timed_resets) merged.emplace_back("resets");
  if (c.mode.collects_on_gpu) merged.emplace_back("inference");
  if (has_gpu_learner(c)) merged.emplace_back("optimiser");
  return merged;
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

void begin_accounting(const RunConfiguration& c) {
  // The spare accounts are for progress threads, a pool's further threads, and workers that replace dead ones.
  constexpr int kSpareAccounts = 16;
  const int workers_here = c.mode.uses_mpi ? 1 : c.workers;
  const int threads = 2 * workers_here * c.threads_per_worker + c.mode.learner_threads + kSpareAccounts;
  start_accounts(static_cast<std::size_t>(threads), begins_with_warm_up(c) && actors_see_end_of_warm_up(c));
}

std::optional<Accounting> finish_accounting(const RunConfiguration& c, const TimedWindow& window) {
  // The shares are of a fixed number of threads.
  if (c.auto_workers) return std::nullopt;
  if (!(window.seconds > 0.0) || window.worker_died) return std::nullopt;
  std::optional<std::vector<ThreadTimes>> threads =
      c.mode.uses_mpi ? std::exchange(gathered_accounts, std::nullopt) : read_accounts(timed_span());
  if (!threads) return std::nullopt;
  const auto leader =
      std::ranges::find_if(*threads, [](const auto& thread) { return thread.has(ThreadRole::kLeader); });
  if (leader == threads->end()) return std::nullopt;
  sort_and_number(*threads, leader->process);
  for (ThreadTimes& thread : *threads) fit_to_window(thread, window.seconds);

  const WorkDivision division = work_division_of(c);
  const StepCounts counts = counts_of_all(*threads);
  Accounting accounting;
  accounting.window = window;
  accounting.ideal_speedup = division.ideal_speedup;
  accounting.shares = split_losses(*threads, division, window.collect, window.seconds);
  accounting.merged = merged_parts(c, counts);
  accounting.threads = std::move(*threads);
  if (!c.mode.uses_mpi) accounting.cpu_seconds = read_cpu_seconds(timed_span());
  const bool includes_warm_up = begins_with_warm_up(c) && !actors_see_end_of_warm_up(c);
  if (!counts.times.empty() && !includes_warm_up) accounting.counts = counts;
  return accounting;
}

}  // namespace prl
