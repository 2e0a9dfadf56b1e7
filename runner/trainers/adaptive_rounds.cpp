#include "runner/trainers/adaptive_rounds.hpp"

#include <unistd.h>

#include <cstdlib>

#include "parallel/collect/thread_collector.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/transport/usable_cores.hpp"
#include "runner/io/checkpoint.hpp"

namespace prl {
namespace {

// Each number is about two thirds of the next, since a smaller step would be lost in the noise of a trial.
std::vector<int> possible_rollout_threads(const RunConfiguration& c) {
  std::vector<int> counts = {c.workers};
  while (counts.front() > 1) {
    const int fewer = (2 * counts.front() + 1) / 3;
    // The largest part decides the time of a round, so more threads than it needs would gain nothing.
    const int largest_part = (c.environments + fewer - 1) / fewer;
    counts.insert(counts.begin(), (c.environments + largest_part - 1) / largest_part);
  }
  return counts;
}

}  // namespace

std::vector<int> possible_learner_threads(const RunConfiguration& c, int most) {
  const int networks = gradient_parts_of(c.rule, c.network);
  std::vector<int> counts = {1};
  for (int threads = 2; threads <= most; ++threads) {
    if (c.shards % threads_of_a_part(threads, networks) == 0) counts.push_back(threads);
  }
  return counts;
}

AdaptiveRounds::AdaptiveRounds(const RunConfiguration& c, const NetworkLayout& layout, const CollectionPlan& plan,
                               const ActorFactory& make_actor)
    : CentralRounds(c, layout, std::make_unique<ThreadCollector>(plan, make_actor)),
      configuration_(c),
      make_actor_(make_actor),
      moves_environments_(environment_of(c).info().state_bytes > 0),
      changes_every_round_(std::getenv("PRL_FORCE_THREAD_CHANGES") != nullptr),
      rounds_done_(rounds_done_before(c)),
      tuner_(possible_rollout_threads(c), possible_learner_threads(c, c.learner_threads)),
      threads_(tuner_.threads()),
      watch_(getpid()) {}

ThreadCounts AdaptiveRounds::next_threads() const {
  const RunConfiguration& c = configuration_;
  if (!changes_every_round_ || rounds_done_ == rounds_done_before(c)) return tuner_.threads();
  // Tests force these changes (tests/README.md).
  const std::vector<int> learning = possible_learner_threads(c, c.learner_threads);
  return {threads_.collecting % c.workers + 1, learning[static_cast<std::size_t>(rounds_done_ / 2) % learning.size()]};
}

void AdaptiveRounds::change_threads(ThreadCounts threads) {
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
  set_learner_threads(threads.learning);
  threads_ = threads;
}

bool AdaptiveRounds::run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) {
  const double begin = monotonic_seconds();
  const ThreadCounts next = next_threads();
  if (next != threads_ && !stop.load()) change_threads(next);
  const double change_seconds = monotonic_seconds() - begin;
  if (!CentralRounds::run_round(stop, outcome)) return false;
  ++rounds_done_;
  outcome.seconds.collect += change_seconds;
  outcome.threads = threads_;
  tuner_.add_round(outcome.seconds.total(), outcome.environment_steps);
  const cpu_set_t& cpus = process_affinity();
  if (const auto interval = watch_.read_if_due(monotonic_seconds(), cpus)) {
    tuner_.add_contention(*interval, CPU_COUNT(&cpus));
  }
  return true;
}

}  // namespace prl
