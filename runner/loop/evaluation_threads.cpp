#include "runner/loop/evaluation_threads.hpp"

#include <algorithm>
#include <system_error>

#include "parallel/transport/core_share.hpp"
#include "parallel/transport/usable_cores.hpp"
#include "runner/config/core_demand.hpp"

namespace prl {

int evaluation_thread_count(const RunConfiguration& c) {
  const int episodes = std::max(c.evaluation.episodes, c.evaluation.final_episodes);
  if (!c.evaluation.shared) return std::min(c.evaluation.threads, episodes);
  static const int cores = usable_cores();
  const CoreDemand demand = core_demand_of(c);
  // --workers auto has more workers than cores only where steps block, and those of an evaluation block too.
  const int most = c.auto_workers ? std::max(cores, c.workers) : cores;
  return std::min({demand.shares * demand.threads_each, most, episodes});
}

ThreadTeam& EvaluationThreads::team() {
  if (team_) return *team_;
  // A thread that spun would take time from the next round.
  const Waiter sleeping{};
  ThreadTeam* started = nullptr;
  try {
    started = &team_.emplace(evaluation_thread_count(configuration_), sleeping);
  } catch (const std::system_error&) {
    // A limit on threads must not end a training, since one thread gets the same returns.
    return team_.emplace(1, sleeping);
  }
  // New threads inherit the caller's cores, so they move before the caller gets busy.
  const int shares = configuration_.evaluation.shared ? core_demand_of(configuration_).shares : 1;
  started->run([shares](int thread) {
    if (thread > 0) keep_to_core_share(thread % shares, shares);
  });
  return *started;
}

void EvaluationThreads::divide(int count, IndexedWork body) {
  ThreadTeam& threads = team();
  threads.run([&](int thread) {
    for (int index = thread; index < count; index += threads.size()) body(index);
  });
}

}  // namespace prl
