#include "runner/cli/lag_report.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <variant>

#include "parallel/transport/usable_cores.hpp"

namespace prl {
namespace {

bool lacks_lag_correction(const RunConfiguration& c) {
  const auto* ppo = std::get_if<PpoSetting>(&c.rule);
  if (ppo == nullptr || !mode_of(c).central_learner || !c.publish_weights) return false;
  return ppo->lag_correction == LagCorrection::kNone;
}

std::string cost_of_lag_bound(const RunConfiguration& c, const TrainingResult& result) {
  LagBoundCounts sum;
  for (const LagBoundCounts& worker : result.lag_bound) sum.add(worker);
  if (c.on_max_lag == OnMaxLag::kDrop) {
    return fmt::format("dropped {} of {} collected steps", sum.dropped_steps, sum.dropped_steps + sum.learned_steps);
  }
  return fmt::format("made a worker wait {:.3f} s on average", sum.waited_seconds / c.workers);
}

std::string remedy_for_slow_worker(RunConfiguration c) {
  if (c.max_lag) return c.on_max_lag == OnMaxLag::kWait ? "lower --max-lag" : "give --on-max-lag wait";
  c.order = ExchangeOrder::kRoundRobin;
  const ModeDescriptor mode = mode_of(c);
  if (!mode.why_not.empty()) return "give --schedule sync";
  return mode.central_learner && c.publish_weights ? "give --order round-robin or --max-lag"
                                                   : "give --order round-robin";
}

// Whether a worker has under an eighth of an equal share, because its steps are slow. Worker 0 of asynchronous learners
// always has a ninth (kRoundsAhead), and any worker may deliver its first rollout however slow it is.
bool contributes_next_to_nothing(const RunConfiguration& c, const TimedWindow& window, std::size_t worker) {
  constexpr long kPartsOfEqualShare = 8;
  constexpr double kClearlySlower = 4.0;
  const long steps = window.worker_steps[worker];
  const long rollouts = steps / c.steps_per_segment();
  if (window.rounds < kPartsOfEqualShare || (rollouts - 1) * kPartsOfEqualShare >= window.rounds - 1) return false;
  // A spawned actor that has not yet started gets a warning of its own.
  if (steps == 0) return !c.spawn.actors;
  const auto seconds_per_step = [&window](std::size_t index) {
    return window.worker_collect_seconds[index] / static_cast<double>(window.worker_steps[index]);
  };
  const auto busiest = std::ranges::max_element(window.worker_steps) - window.worker_steps.begin();
  return seconds_per_step(worker) > kClearlySlower * seconds_per_step(static_cast<std::size_t>(busiest));
}

std::optional<std::string> slow_worker_warning(const RunConfiguration& c, const TimedWindow& window,
                                               bool run_has_ended) {
  // Equal workers get unequal shares of a short run, because each may wait some time slices for a core.
  constexpr double kSecondsOfTimeSlices = 0.05;
  constexpr double kSecondsBeforeEarlyWarning = 60.0;
  if (!c.free_running() || (!run_has_ended && window.seconds < kSecondsBeforeEarlyWarning)) return std::nullopt;
  std::vector<std::size_t> slow;
  long their_steps = 0;
  for (std::size_t worker = 0; worker < window.worker_steps.size(); ++worker) {
    if (!contributes_next_to_nothing(c, window, worker)) continue;
    slow.push_back(worker);
    their_steps += window.worker_steps[worker];
  }
  if (slow.empty()) return std::nullopt;
  const double workers_per_core = std::max(1.0, static_cast<double>(c.workers) / usable_cores(job_affinity()));
  if (window.seconds < kSecondsOfTimeSlices * workers_per_core) return std::nullopt;
  return fmt::format(
      "worker{} {} (counted from 0) contributed only {:.1f} % of the steps, where an equal share would be {:.3g} %, so "
      "the policy hardly learns from those environments: {}, which makes the other workers wait",
      slow.size() > 1 ? "s" : "", fmt::join(slow, ", "),
      100.0 * static_cast<double>(their_steps) / static_cast<double>(window.environment_steps),
      100.0 * static_cast<double>(slow.size()) / c.workers, remedy_for_slow_worker(c));
}

}  // namespace

void print_lag(const RunConfiguration& c, const TrainingResult& result) {
  if (result.lags.empty()) return;
  const long largest = result.lags.rbegin()->first;
  std::string remarks;
  if (c.checkpoint.resumed && c.max_lag && largest > *c.max_lag) remarks += ", before the run was resumed";
  if (c.max_lag) remarks += fmt::format("; --max-lag {} {}", *c.max_lag, cost_of_lag_bound(c, result));
  if (largest > 0 && lacks_lag_correction(c))
    remarks += "; a new run with --lag-correction decoupled may need fewer steps";
  if (!remarks.empty()) fmt::print("  policy lag  at most {}{}\n", largest, remarks);
}

std::optional<std::string> starvation_warning(const RunConfiguration& c, const TrainingResult& so_far,
                                              bool run_has_ended) {
  if (c.on_max_lag != OnMaxLag::kDrop) return slow_worker_warning(c, so_far.window, run_has_ended);
  constexpr long kStarvedPercent = 90;
  // A worker's first few rollouts may be late by chance.
  const long fewest_rollouts = run_has_ended ? 1 : 20;
  const long fewest_steps = fewest_rollouts * (c.steps_per_round / c.workers);
  std::vector<std::size_t> starved;
  for (std::size_t worker = 0; worker < so_far.lag_bound.size(); ++worker) {
    const LagBoundCounts& counts = so_far.lag_bound[worker];
    const long steps = counts.learned_steps + counts.dropped_steps;
    if (steps >= fewest_steps && 100 * counts.dropped_steps >= kStarvedPercent * steps) starved.push_back(worker);
  }
  if (starved.empty()) return slow_worker_warning(c, so_far.window, run_has_ended);
  return fmt::format(
      "--on-max-lag drop has discarded at least {} % of the steps of worker{} {} (counted from 0), so the learner "
      "hardly sees those environments: raise --max-lag, or give --on-max-lag wait",
      kStarvedPercent, starved.size() > 1 ? "s" : "", fmt::join(starved, ", "));
}

}  // namespace prl
