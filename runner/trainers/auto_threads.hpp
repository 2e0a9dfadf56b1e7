// --workers auto: a CentralTrainer whose numbers of rollout and learner threads change between rounds.
#pragma once

#include <vector>

#include "parallel/collect/collection_plan.hpp"
#include "parallel/host/contention.hpp"
#include "parallel/host/sleep_watch.hpp"
#include "parallel/schedule/thread_tuner.hpp"
#include "runner/trainers/central_trainer.hpp"

namespace prl {

// Each thread costs a stack and an actor, and a limit on processes counts threads too.
inline constexpr int kMostBlockingThreads = 256;

// The most threads that may compute at the same time.
int most_computing_threads(const RunConfiguration& configuration);

// prl's own environments compute all the time, so their steps block only with a cost that waits.
bool steps_may_block(const RunConfiguration& configuration);

// The numbers of learner threads up to `most` that are worth a trial, in ascending order.
std::vector<int> possible_learner_threads(const RunConfiguration& configuration, int most);

// Whether the run can go beyond its `workers` when steps block, up to one thread for each environment.
bool may_add_rollout_threads(const RunConfiguration& configuration);

class AutoThreadsTrainer final : public CentralTrainer {
 public:
  // The configuration has the largest numbers of threads that fit the cores. It must outlive this object.
  AutoThreadsTrainer(const RunConfiguration& configuration, const NetworkLayout& layout, const CollectionPlan& plan,
                     const ActorFactory& make_actor);

  bool run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) override;

 private:
  ThreadCounts next_threads() const;
  void change_threads(ThreadCounts threads);
  void change_threads_if_possible(ThreadCounts threads);

  const RunConfiguration& configuration_;
  ActorFactory make_actor_;
  bool moves_environments_;
  bool changes_every_round_;
  long rounds_done_;
  ThreadTuner tuner_;
  ThreadCounts threads_;
  ContentionWatch watch_;
  SleepWatch sleep_watch_;
  bool lacks_threads_ = false;  // More threads than cores could not be started.
};

}  // namespace prl
