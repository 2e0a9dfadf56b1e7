#include "runner/cli/blocking_interpreters.hpp"

#include <sys/resource.h>

#include <algorithm>

#include "envs/external/python_host.hpp"
#include "envs/runtime/simulator_entry.hpp"
#include "runner/cli/auto_workers.hpp"
#include "runner/cli/memory_demand.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/loop/run_evaluation.hpp"
#include "runner/process/interrupt.hpp"
#include "runner/trainers/adaptive_rounds.hpp"

namespace prl {
namespace {

// The estimate is rough, and interpreters take memory, so more of them must be clearly faster.
constexpr double kLeastGain = 1.1;
constexpr double kLeastSavedSeconds = 0.25;
constexpr double kLargestShareOfMemory = 0.25;
// An interpreter takes five open files, and two processes or threads. The rest is left to evaluations and others.
constexpr rlim_t kShareOfLimitsEach = 16;

// The most interpreters that the run's evaluations keep beside those of its training.
int evaluation_interpreters(const RunConfiguration& c) {
  const EvaluationSetting& evaluation = c.evaluation;
  int episodes = std::max(evaluation.every_rounds > 0 ? evaluation.episodes : 0, evaluation.final_episodes);
  if (evaluation.of_agents && evaluation.final_episodes == 0) episodes = std::max(episodes, c.environments);
  const int parts = std::min(evaluation.threads, episodes);
  if (parts == 0) return 0;
  const int given = c.environment_options.evaluation_envs;
  const int instances_of_part = std::min((episodes + parts - 1) / parts, given > 0 ? given : kEvaluationBatch);
  const int instances_each = evaluation_instances(c);
  return parts * ((instances_of_part + instances_each - 1) / instances_each);
}

bool fits_memory(RunConfiguration c, const StepTiming& timing, int interpreters) {
  c.workers = interpreters;
  return (interpreters + evaluation_interpreters(c)) * timing.bytes <= kLargestShareOfMemory * memory_bytes();
}

int most_interpreters(const RunConfiguration& c, const StepTiming& timing) {
  double most = std::min(c.environments, kMostBlockingThreads);
  for (const auto resource : {RLIMIT_NOFILE, RLIMIT_NPROC}) {
    rlimit limit{};
    if (getrlimit(resource, &limit) != 0) continue;
    const rlim_t allowed = limit.rlim_cur / kShareOfLimitsEach;
    most = std::min(most, static_cast<double>(allowed));
  }
  // The interpreters start at the same time, and each must do so well within its time-out.
  const double timeout = c.environment_options.timeout_seconds;
  if (timeout > 0.0) most = std::min(most, (timeout + kStartUpSeconds) / 2 * c.workers / timing.start_seconds);
  return static_cast<int>(most);
}

// The seconds for which the run would start its interpreters and collect. `c.workers` are as many as the cores.
double estimated_seconds(const RunConfiguration& c, const StepTiming& timing, int interpreters) {
  const int largest_part = (c.environments + interpreters - 1) / interpreters;
  const double of_slowest_interpreter = largest_part * (timing.sleeping_seconds + timing.running_seconds);
  const double of_busy_cores = c.environments * timing.running_seconds / c.workers;
  const long rounds = c.warmup_rounds + c.rounds_to_run() - rounds_done_before(c);
  const auto steps = static_cast<double>(rounds * c.steps_per_environment());
  return interpreters * timing.start_seconds / c.workers + steps * std::max(of_slowest_interpreter, of_busy_cores);
}

int best_interpreters(const RunConfiguration& c, StepTiming timing) {
  if (c.cost_rounds.empty()) {
    const bool waits = c.step_cost.kind == StepCost::Kind::kWait;
    (waits ? timing.sleeping_seconds : timing.running_seconds) += c.step_cost.seconds_per_step;
  }
  if (timing.sleeping_seconds == 0.0) return c.workers;
  int best = c.workers;
  const int most = most_interpreters(c, timing);
  for (int interpreters = c.workers + 1; interpreters <= most && fits_memory(c, timing, interpreters); ++interpreters) {
    const double seconds = estimated_seconds(c, timing, interpreters);
    if (kLeastGain * seconds + kLeastSavedSeconds < estimated_seconds(c, timing, best)) best = interpreters;
  }
  return best;
}

}  // namespace

RunConfiguration configure_with_timed_steps(const TrainOptions& options) {
  if (!options.base.auto_workers) return going_on(configure(options));
  DescribingInterpreter describing;
  return configure_with_timed_steps(options, describing);
}

RunConfiguration configure_with_timed_steps(const TrainOptions& options, DescribingInterpreter& describing) {
  RunConfiguration c = going_on(configure(options));
  if (!options.base.auto_workers) return c;
  // Each interpreter would also load a user's module, which takes seconds and hundreds of megabytes.
  const bool may_divide_further = c.workers < c.environments && c.network.module == nullptr;
  if (!is_python_environment(c.environment) || !may_divide_further || !why_one_rollout_thread(c).empty()) return c;
  if (const std::optional<StepTiming> timing = describing.time_steps(stop_requested())) {
    c.workers = best_interpreters(c, *timing);
  }
  return c;
}

}  // namespace prl
