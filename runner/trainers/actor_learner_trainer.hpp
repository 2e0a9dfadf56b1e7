// The trainer with one central learner and asynchronous actors beside it. A round is as many segments as there are
// actors, in the run's --order. Segments that are dropped for their lag do not count towards the round.
//
// An on-policy algorithm learns once a round, from a batch of all those segments, which is as large as a synchronous
// run's. They may have different versions of the policy, and a fast actor may have several of them. An algorithm with a
// replay buffer or a table learns from each segment as soon as it is there.
//
// Source: Espeholt et al., "IMPALA" (2018), section 3.
#pragma once

#include <exception>
#include <memory>
#include <vector>

#include "core/learner.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "core/rollouts/episode_returns.hpp"
#include "parallel/agree/thread_update.hpp"
#include "parallel/schedule/segment_source.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/loop/trainer.hpp"
#include "runner/trainers/pause_charge.hpp"
#include "runner/trainers/round_clock.hpp"

namespace prl {

class ActorLearnerTrainer final : public Trainer {
 public:
  // Initialises the parameters from the run's seed, and waits until the actors have made their environments. The first
  // round publishes the parameters, which starts the actors.
  ActorLearnerTrainer(const RunConfiguration& configuration, const NetworkLayout& layout,
                      std::unique_ptr<SegmentSource> actors);

  std::span<float> local_parameters() override { return learner_->parameters(); }
  // RoundSeconds::collect is all but the learning: mostly the learner's wait for segments.
  bool run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) override;
  void pause() override;
  void charge_step_cost(bool charge) override { actors_->charge_step_cost(charge); }
  std::optional<ReplayCounts> replay_counts() const override { return learner_->replay_counts(); }
  // Environments are not kept: the actors have gone on to later segments.
  void add_state(RunState& state) override;
  int updates_of_round() const override { return updates_; }
  std::size_t thread_bytes_of_update() const override { return threads_->exchanged_bytes(); }
  Diagnostics diagnostics() const override { return learner_->diagnostics(); }
  CommunicationLedger communication() override { return actors_->ledger(); }
  void reset_communication() override;
  std::optional<FaultCounts> faults() const override { return actors_->faults(); }

 private:
  // What the learner and, where they keep the first parameters, its actors go on with.
  void add_learner_state(RunState& state);
  // Counts the episodes and the time of a segment, whether it is learned from or dropped.
  void count_collected(const SegmentSource::Arrival& arrival, RoundOutcome& outcome);
  void count_lag_bound(RoundOutcome& outcome);
  void drop(SegmentSource::Arrival& arrival, RoundOutcome& outcome);
  // Releases the arrival. Returns whether it has completed a batch, which the learner has then ingested.
  bool add_to_batch(const SegmentSource::Arrival& arrival);
  void learn(const SegmentSource::Arrival& arrival, RoundOutcome& outcome);

  const RunConfiguration& configuration_;
  int workers_;
  bool continued_;  // whether samples reach over segments
  bool publish_;
  std::optional<int> max_lag_;
  std::unique_ptr<SegmentSource> actors_;
  std::vector<int> batch_actors_;    // whose segment each part of the batch is
  std::size_t parts_filled_ = 0;
  AlignedBuffer<std::byte> batch_;  // empty if a batch is one segment, which is read in its queue
  AlignedBuffer<float> parameters_;
  std::span<float> policy_;                      // the part that actors need
  AlignedBuffer<float> acting_;                  // where no parameters are published: the first ones
  std::vector<AlignedBuffer<float>> gradients_;  // one a shard
  std::unique_ptr<Learner> learner_;
  std::unique_ptr<ThreadUpdate> threads_;
  std::vector<EpisodeReturns> episodes_;  // by actor
  long first_round_;                      // above 0 in a resumed run
  long round_;
  long rounds_left_;
  long warmup_rounds_left_;
  bool started_ = false;
  int updates_ = 0;  // of the last round
  RoundClock clock_;
  PauseCharge pause_charge_;
  std::exception_ptr start_failure_;  // the first round throws it, so that the run gets its record
};

}  // namespace prl
