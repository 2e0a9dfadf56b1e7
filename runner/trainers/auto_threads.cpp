#include "runner/trainers/auto_threads.hpp"

#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <system_error>

#include "envs/added_environments.hpp"
#include "envs/external/python_request.hpp"
#include "parallel/collect/thread_collector.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/transport/usable_cores.hpp"
#include "runner/config/update_threads.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/io/machine.hpp"
#include "runner/process/turns.hpp"

namespace prl {
namespace {

// Each number is about two thirds of the next, since a smaller step would be lost in the noise of a trial.
std::vector<int> rollout_threads_up_to(int most, int environments) {
  std::vector<int> counts = {most};
  while (counts.front() > 1) {
    const int fewer = (2 * counts.front() + 1) / 3;
    // The largest part decides the time of a round, so more threads than it needs would gain nothing.
    const int largest_part = (environments + fewer - 1) / fewer;
    counts.insert(counts.begin(), (environments + largest_part - 1) / largest_part);
  }
  return counts;
}

std::vector<int> possible_rollout_threads(const RunConfiguration& c) {
  std::vector<int> counts = rollout_threads_up_to(c.workers, c.environments);
  if (!may_add_rollout_threads(c)) return counts;
  for (const int count : rollout_threads_up_to(std::min(c.environments, kMostBlockingThreads), c.environments)) {
    if (count > c.workers) counts.push_back(count);
  }
  return counts;
}

}  // namespace

int most_computing_threads(const RunConfiguration& c) {
  return std::max(1, describe_machine().cores_of_process / c.module.threads);
}

bool steps_may_block(const RunConfiguration& c) {
  const bool cost_waits = c.step_cost.kind == StepCost::Kind::kWait || c.reset_cost.kind == StepCost::Kind::kWait;
  return cost_waits || is_python_environment(c.environment) || is_added_environment(c.environment);
}

std::vector<int> possible_learner_threads(const RunConfiguration& c, int most) {
  const bool divides_passes = why_passes_are_whole(c).empty();
  std::vector<int> counts = {1};
  for (int threads = 2; threads <= most; ++threads) {
    // Steps of at least a third stand out from the noise of a trial. They give 2, 3, 4, 6, 8, 12, 16 and so on.
    const bool is_step = std::has_single_bit(static_cast<unsigned>(threads % 3 == 0 ? threads / 3 : threads));
    if (divides_passes ? is_step || threads == most : can_share_whole_passes(c, threads)) counts.push_back(threads);
  }
  return counts;
}

bool may_add_rollout_threads(const RunConfiguration& c) {
  // A thread also sleeps while an interpreter or a GPU computes for it, and those must not become more.
  const bool computes_elsewhere =
      is_hosted(c.environment) || c.network.module != nullptr || c.network.device != Device::kCpu;
  return steps_may_block(c) && !computes_elsewhere && environment_of(c).info().state_bytes > 0;
}

AutoThreadsTrainer::AutoThreadsTrainer(const RunConfiguration& c, const NetworkLayout& layout,
                                       const CollectionPlan& plan, const ActorFactory& make_actor)
    : CentralTrainer(c, layout, std::make_unique<ThreadCollector>(plan, make_actor)),
      configuration_(c),
      make_actor_(make_actor),
      moves_environments_(environment_of(c).info().state_bytes > 0),
      changes_every_round_(std::getenv("PRL_FORCE_THREAD_CHANGES") != nullptr),
      rounds_done_(rounds_done_before(c)),
      tuner_(possible_rollout_threads(c), possible_learner_threads(c, c.learner_threads),
             std::max(c.workers, c.learner_threads)),
      watch_(getpid()) {
  threads_ = tuner_.threads();
  if (may_add_rollout_threads(c)) dynamic_cast<ThreadCollector&>(collector()).watch_sleep(sleep_watch_);
}

ThreadCounts AutoThreadsTrainer::next_threads() const {
  const RunConfiguration& c = configuration_;
  if (!changes_every_round_ || rounds_done_ == rounds_done_before(c)) return tuner_.threads();
  // Tests force these changes (.github/CONTRIBUTING.md).
  const std::vector<int> learning = possible_learner_threads(c, c.learner_threads);
  return {threads_.collecting % c.workers + 1, learning[static_cast<std::size_t>(rounds_done_ / 2) % learning.size()]};
}

void AutoThreadsTrainer::change_threads(ThreadCounts threads) {
  // New threads inherit this thread's cores, and a serial round may use them all.
  leave_core_share();
  auto& workers = dynamic_cast<ThreadCollector&>(collector());
  if (threads.collecting != threads_.collecting) {
    // One batch of environments is faster than several small ones. Those in Python must stay in their interpreters.
    if (moves_environments_) {
      const auto step = static_cast<std::uint64_t>(rounds_done_ * configuration_.steps_per_environment());
      workers.replace_actors(threads.collecting, make_actor_, step);
      workers.charge_step_cost(configuration_.pays_step_cost(rounds_done_));
    }
    workers.set_workers(threads.collecting);
  }
  threads_ = threads;
  // Threads that cannot be started must fail here, and not within the round.
  workers.await_start();
  set_learner_threads(update_threads_of(configuration_, threads.learning));
}

void AutoThreadsTrainer::change_threads_if_possible(ThreadCounts threads) {
  try {
    change_threads(threads);
  } catch (const std::system_error&) {
    if (threads.collecting <= configuration_.workers) throw;
    // Only the threads of the configuration were known to fit the limits of this process.
    lacks_threads_ = true;
    tuner_.set_steps_block(false);
    change_threads(tuner_.threads());
  }
}

bool AutoThreadsTrainer::run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) {
  const double begin = monotonic_seconds();
  const ThreadCounts next = next_threads();
  if (next != threads_ && !stop.load()) change_threads_if_possible(next);
  const double change_seconds = monotonic_seconds() - begin;
  if (!CentralTrainer::run_round(stop, outcome)) return false;
  ++rounds_done_;
  outcome.seconds.collect += change_seconds;
  outcome.threads = threads_;
  tuner_.add_round(outcome.seconds.total(), outcome.environment_steps, outcome.seconds.learn);
  tuner_.set_steps_block(sleep_watch_.blocks() && !lacks_threads_);
  // A run that takes turns is stopped while the others work.
  if (rounds_of_a_turn() > 0) return true;
  const cpu_set_t& cpus = process_affinity();
  if (const auto interval = watch_.read_if_due(monotonic_seconds(), cpus)) {
    tuner_.add_contention(*interval, CPU_COUNT(&cpus));
  }
  return true;
}

}  // namespace prl
