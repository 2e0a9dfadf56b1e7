#include "runner/launch/run_accounting.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/accounting/cpu_history.hpp"
#include "runner/config/learner_choice.hpp"
#include "runner/config/mode_descriptor.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/io/record_sections.hpp"
#include "runner/launch/rank_accounts.hpp"

namespace prl {
namespace {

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

std::vector<std::string> merged_parts(const RunConfiguration& c, const ThreadTimes& leader, const StepCounts& counts) {
  std::vector<std::string> merged;
  if (!counts.timed_resets) merged.emplace_back("resets");
  if (learns_on_tensors(c)) merged.emplace_back("optimiser");
  if (!c.mode.collects_on_gpu) return merged;
  merged.emplace_back("inference");
  const bool learns_on_device =
      leader.seconds[TimePart::kGradients] > 0.0 && leader.seconds[TimePart::kOptimiser] == 0.0;
  if (learns_on_device) merged.emplace_back("optimiser");
  return merged;
}

}  // namespace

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
      c.mode.uses_mpi ? take_gathered_accounts() : read_accounts(timed_span());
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
  accounting.merged = merged_parts(c, threads->front(), counts);
  accounting.threads = std::move(*threads);
  if (!c.mode.uses_mpi) accounting.cpu_seconds = read_cpu_seconds(timed_span());
  const bool includes_warm_up = begins_with_warm_up(c) && !actors_see_end_of_warm_up(c);
  if (!counts.times.empty() && !includes_warm_up) accounting.counts = counts;
  return accounting;
}

}  // namespace prl
