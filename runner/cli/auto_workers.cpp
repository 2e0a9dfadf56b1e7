#include "runner/cli/auto_workers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "core/policies/network_module.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/trainers/auto_threads.hpp"

namespace prl {
namespace {

bool could_use_twice_the_shards(RunConfiguration c) {
  if (c.network.is_table()) return false;
  c.shards *= 2;
  try {
    validate(c);
  } catch (const UsageError&) {
    return false;
  }
  const int most = most_computing_threads(c);
  return c.network.device == Device::kCpu && possible_learner_threads(c, most).back() > c.learner_threads;
}

}  // namespace

void check_auto_workers(const RunConfiguration& c) {
  require(c.schedule == Schedule::kLockStep,
          fmt::format("--workers auto changes the threads between synchronous rounds, and this run's schedule is {}: "
                      "give a number of workers",
                      term_of(c.schedule)));
  require(c.agreement == Agreement::kNone && !c.cut_stragglers,
          "--workers auto must not change the result, which depends on the number of workers with --agreement or "
          "--cut-stragglers: omit those, or give a number of workers");
  require(c.collect == CollectMode::kThreads || !c.settings.given("--collect"),
          fmt::format("--workers auto starts and ends threads: omit --collect {}, or give a number of workers",
                      name_of(c.collect)));
  require(!c.settings.given("--learner-threads"),
          "--workers auto chooses the learner's threads too: omit --learner-threads, or give a number of workers");
  require(c.outputs.trace.empty(),
          "--trace draws a fixed set of threads, and --workers auto starts and ends them: give a number of workers");
  require(c.grain == 0 && c.balance == Balance::kNone && c.slow_worker < 0 && c.threads_per_worker == 1 &&
              c.inference == InferencePlace::kWorkers,
          "--workers auto divides the environments among its threads itself: omit --grain, --balance, --slow-worker, "
          "--threads-per-worker and --inference");
}

std::string why_one_rollout_thread(const RunConfiguration& c) {
  if (environment_of(c).info().vectorised) return "a vector environment may draw other numbers when it is divided";
  if (c.network.module != nullptr && !c.network.module->exact()) return "the module's outputs depend on its batch";
  return "";
}

void allow_most_threads(RunConfiguration& c) {
  const int most = most_computing_threads(c);
  c.collect = CollectMode::kThreads;
  c.workers = std::min(most, c.environments);
  // With several threads, a run on a GPU would get another learner, which rounds differently.
  if (c.network.device == Device::kCpu) c.learner_threads = possible_learner_threads(c, most).back();
  const std::string obstacle = why_one_rollout_thread(c);
  if (obstacle.empty() || c.workers == 1) return;
  c.workers = 1;
  c.warnings.push_back(fmt::format(
      "--workers auto collects with one thread, because {}: give a number of workers to use more", obstacle));
}

void print_chosen_threads(const RunConfiguration& c, const TrainingResult& result) {
  if (result.thread_changes.empty()) return;
  std::map<ThreadCounts, long> rounds_with;
  for (const ThreadChange& change : result.thread_changes) rounds_with[change.threads] += change.rounds;
  const auto [usual, rounds] = *std::ranges::max_element(rounds_with, {}, [](const auto& use) { return use.second; });
  // The map is ordered by the rollout threads, which exceed the configuration's where steps block.
  const int most_collecting = std::max(c.workers, rounds_with.rbegin()->first.collecting);
  fmt::print("  threads     {} of {} for rollouts and {} of {} for learning, in {} of {} rounds\n", usual.collecting,
             most_collecting, usual.learning, c.learner_threads, rounds, result.counted_rounds());
  const double learning_share = result.sum().learn / result.sum().total();
  if (usual.learning < c.learner_threads || learning_share < 0.5 || !could_use_twice_the_shards(c)) return;
  fmt::print(
      "  shards      learning took {:.0f} % of the time, and --shards {} would let more threads share it;\n"
      "              that may be faster on free cores, but gives other parameters\n",
      100 * learning_share, 2 * c.shards);
}

}  // namespace prl
