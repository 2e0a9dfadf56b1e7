// The trainer whose workers all collect and learn, in synchronous rounds. No rollouts cross between them.
//
// The round is written here once. A ParallelLearner says how the learners become one: by summing the gradients of every
// update (all_reduce_learner.cpp), or by synchronising their parameters now and then (replica_learner.cpp).
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>

#include "runner/loop/trainer.hpp"
#include "runner/trainers/trainer_inputs.hpp"

namespace prl {

// One worker's learner, with its link to the others. All workers make the calls that communicate in the same order.
// `rounds_done` counts the warm-up too.
class ParallelLearner {
 public:
  virtual ~ParallelLearner() = default;

  // The worker acts with this learner's parameters.
  virtual Learner& learner() = 0;
  // Whether the learner takes its worker's rollout as a whole batch, and updates without the others' gradients.
  virtual bool learns_alone() const = 0;
  // Adds up `values` over all workers, in place. It is also their barrier.
  virtual void sum(std::span<double> values) = 0;
  virtual CommunicationLedger& ledger() = 0;

  // Called once, after a checkpoint has been restored.
  virtual void start(long /*rounds_done*/) {}
  // Called before the first counted round.
  virtual void end_warm_up() {}
  // Takes all updates of a round.
  virtual void learn(const SegmentView& segment) = 0;
  virtual void synchronise(long /*rounds_done*/) {}
  // Makes policy() hold what all workers have learned. The time is no part of a round.
  virtual void gather_policy(long /*rounds_done*/, RoundOutcome& /*outcome*/) {}
  virtual std::span<float> policy() { return learner().parameters(); }

  // The parameters that all workers of a resumed run start from.
  virtual std::span<float> common_parameters() { return learner().parameters(); }
  // Called before the workers' states are gathered for a checkpoint.
  virtual void prepare_checkpoint() {}
  // Adds what else this worker's next rounds depend on.
  virtual void add_state(RunState& state) = 0;

  // Both count all workers together.
  virtual int updates_of_round() const = 0;
  virtual std::optional<ReplayCounts> replay_counts() const = 0;
};

// A worker's number, and the flags that it shares with the others on its host.
struct DataParallelPlace {
  int worker;
  std::atomic<bool>& stop;                  // set once a worker gives a round up
  std::atomic<std::uint64_t>& left_rounds;  // for --cut-stragglers (core/rollouts/early_cut.hpp)
};

// A worker calls `watch` while it waits for the others. It throws once the wait cannot end.
using DataParallelWork = std::function<void(const DataParallelPlace& place, std::function<void()> watch)>;

// Runs `work` on every worker, in threads or processes as the mode says. The caller is worker 0.
void in_data_parallel_workers(const RunConfiguration& configuration, const DataParallelWork& work);
DataParallelPlace place_of_rank(MpiSession& session);

// One worker's whole run. Worker 0 calls `learner_main`, and the others do as many rounds as it does.
void train_data_parallel(const RunConfiguration& configuration, const DataParallelPlace& place, Actor& actor,
                         ParallelLearner& learner, const LearnerMain& learner_main);

}  // namespace prl
