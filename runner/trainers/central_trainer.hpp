// The trainer with one central learner: a collector brings the rollouts of all environments, and worker 0 learns from
// them with one thread or several.
#pragma once

#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "core/numerics/aligned_buffer.hpp"
#include "core/rollouts/episode_returns.hpp"
#include "core/written_parameters.hpp"
#include "parallel/agree/thread_update.hpp"
#include "parallel/collect/collector.hpp"
#include "parallel/schedule/delayed_parameters.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/loop/trainer.hpp"
#include "runner/trainers/round_boundary.hpp"
#include "runner/trainers/round_clock.hpp"
#include "runner/trainers/trainer_inputs.hpp"

namespace prl {

// What takes the place of the collector's segment, if the rollouts stay on a GPU.
struct RoundsOnGpu {
  GpuKernelsOfLearner kernels;
  std::function<EndedEpisodes(std::span<double> running)> ended_episodes;
};

class CentralTrainer : public Trainer, public WrittenParameters {
 public:
  // Initialises the parameters, in the collector's storage, from the run's seed, and waits until the workers have made
  // their environments.
  CentralTrainer(const RunConfiguration& configuration, const NetworkLayout& layout,
                 std::unique_ptr<Collector> collector, RoundsOnGpu on_gpu = {});

  std::span<float> local_parameters() override { return learner_->parameters(); }
  const std::vector<std::size_t>* written_parameters() const override { return parameters_written_by(*learner_); }
  bool run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) override;
  void pause() override;
  void charge_step_cost(bool charge) override { collector_->charge_step_cost(charge); }
  std::optional<ReplayCounts> replay_counts() const override { return learner_->replay_counts(); }
  void add_state(RunState& state) override;
  int updates_of_round() const override { return learner_->updates_due(); }
  std::size_t thread_bytes_of_update() const override { return threads_ != nullptr ? threads_->exchanged_bytes() : 0; }
  Diagnostics diagnostics() const override { return learner_->diagnostics(); }
  CommunicationLedger communication() override { return collector_->ledger(); }
  void reset_communication() override { collector_->ledger().reset(); }

 protected:
  Collector& collector() { return *collector_; }
  // Between rounds, after the collector's threads have changed too, since the learner may borrow those.
  void set_learner_threads(UpdateThreads threads);
  void set_learner_threads(int threads) { set_learner_threads(UpdateThreads{threads, threads}); }

 private:
  // What the learner goes on with.
  void add_learner_state(RunState& state);
  void learn();
  EndedEpisodes ended_episodes();
  RoundSeconds steady_seconds(const RoundSeconds& round, double head_start_seconds);
  // The part of the learner's parameters that actors need.
  std::span<float> policy() { return local_parameters().first(collector_->parameters().size()); }

  int workers_;
  std::unique_ptr<Collector> collector_;
  RoundsOnGpu on_gpu_;
  int lag_;
  bool pipelined_;
  bool learns_alone_ = false;  // one thread learns from several workers, or beside them
  bool publish_;
  bool times_steady_rounds_;  // a pipeline with a warm-up
  RoundClock clock_;
  std::optional<RoundSeconds> since_hand_over_;  // the part of the last round in which the next one was under way
  // With a lag, with critics, or where nothing is published, the learner's parameters are apart from those that act.
  AlignedBuffer<float> learner_parameters_;
  std::unique_ptr<DelayedParameters> delayed_;
  std::vector<AlignedBuffer<float>> gradients_;  // one a shard
  std::unique_ptr<Learner> learner_;
  std::unique_ptr<ThreadUpdate> threads_;  // null with one shard and one thread
  EpisodeReturns episodes_;
  RoundBoundary boundary_;
  std::vector<float> acting_;         // kept of a pipeline: what the round under way acts with
  std::exception_ptr start_failure_;  // the first round throws it, so that the run gets its record
};

// Trains from the rollouts of `collector`, one round behind it if the schedule is pipelined.
void train_centrally(const TrainerInputs& inputs, std::unique_ptr<Collector> collector,
                     const LearnerMain& learner_main);

}  // namespace prl
