#include "runner/cli/rollout_hints.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <string>

#include "runner/cli/auto_workers.hpp"
#include "runner/io/machine.hpp"
#include "runner/trainers/adaptive_rounds.hpp"

namespace prl {
namespace {

constexpr double kLargeShare = 0.5;
// Each worker may start an interpreter, which takes memory.
constexpr int kMostAdvisedWorkers = 32;

// The options for more environments than the run has, and at most `most`, which must share a round evenly.
std::string options_with_environments(const RunConfiguration& c, int most) {
  const bool counts_episodes = c.episodes_per_round() > 0;
  const int round = counts_episodes ? c.episodes_per_round() : c.steps_per_round;
  for (int count = most; count > c.environments; --count) {
    if (round % count == 0) return fmt::format("--envs {}", count);
  }
  const int longer_round = (round / most + 1) * most;
  return fmt::format("--envs {} {} {}", most, counts_episodes ? "--episodes" : "--steps-per-round", longer_round);
}

std::string options_with_workers(const RunConfiguration& c, int workers, int learner_threads) {
  if (learner_threads == 1) return fmt::format("--workers {}", workers);
  return fmt::format("--workers {} --learner-threads {} --shards {}", workers, learner_threads, c.shards);
}

}  // namespace

bool steps_blocked(const RunConfiguration& c, const TrainingResult& result, const Contention& watched) {
  const std::vector<double>& workers = result.worker_collect_seconds;
  const double rollout_seconds = std::accumulate(workers.begin(), workers.end(), 0.0);
  if (c.step_cost.kind == StepCost::Kind::kWait && c.pays_step_cost(c.warmup_rounds + result.counted_rounds() - 1)) {
    const double paid_seconds = c.step_cost.seconds_per_step * static_cast<double>(result.environment_steps);
    if (paid_seconds > kLargeShare * rollout_seconds) return true;
  }
  // Threads also sleep while a GPU computes.
  if (watched.seconds == 0.0 || c.network.device != Device::kCpu || c.collect == CollectMode::kGpu) return false;
  const double awake_threads = (watched.running_seconds + watched.waiting_seconds) / watched.seconds;
  const double awake_seconds = awake_threads * (result.sum().total() + result.evaluate_seconds);
  // Learning keeps at least one thread awake, so the rollouts have had at most the rest.
  return awake_seconds - result.sum().learn < (1 - kLargeShare) * rollout_seconds;
}

void print_rollout_hint(const RunConfiguration& c, const TrainingResult& result, const Contention& watched) {
  if (result.thread_changes.empty() || !why_one_rollout_thread(c).empty()) return;
  const double share = result.sum().collect / result.sum().total();
  if (share < kLargeShare) return;
  const ThreadCounts usual = std::ranges::max(result.thread_changes, {}, &ThreadChange::rounds).threads;
  const bool blocked = steps_may_block(c) && steps_blocked(c, result, watched);

  // The processes of a Python environment's instances sleep at the same time, but an added cost is the thread's.
  const bool overlaps = is_python_environment(c.environment) && c.environment_options.instances_per_process <= 1 &&
                        c.step_cost.kind != StepCost::Kind::kWait;
  if (blocked && c.environments > c.workers && !may_add_rollout_threads(c) && !overlaps) {
    const int workers = std::min(c.environments, std::max(kMostAdvisedWorkers, 2 * c.workers));
    fmt::print(
        "  workers     collecting took {:.0f} % of the time and mostly slept, but this run cannot add threads;\n"
        "              give {} in place of --workers auto, for the same parameters\n",
        100 * share, options_with_workers(c, workers, usual.learning));
    return;
  }
  const int cores = describe_machine().cores_of_process / c.module.threads;
  const int most = blocked ? std::max(cores, 2) : cores;
  if (usual.collecting < c.environments || most <= c.environments) return;
  fmt::print(
      "  envs        collecting took {:.0f} % of the time, and {} would let more threads share it;\n"
      "              that may be faster, but gives other parameters\n",
      100 * share, options_with_environments(c, most));
}

}  // namespace prl
