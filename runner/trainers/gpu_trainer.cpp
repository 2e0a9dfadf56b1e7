// The trainer whose rollouts never leave the GPU. It has not run on a device yet.
//
// On a device, each round counts these bytes, for P parameters and N environments:
//   weights   4 P    from the device, since the parameters are checked after every round
//   control   12 N   from the device, for the returns of episodes
//             4      to the device, for each row and epoch of LibTorch's PPO: the order of the rows
// LibTorch makes its own copies of the weights and the order, and reports them to core/accounting/device_copies.hpp.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "algorithms/tensor/tensor_learner.hpp"
#include "core/accounting/time_account.hpp"
#include "device/learning/ppo_training_run.hpp"
#include "runner/config/learner_choice.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/trainers/central_trainer.hpp"
#include "runner/trainers/factories.hpp"
#include "runner/trainers/gpu_collector.hpp"
#include "runner/trainers/starting_parameters.hpp"

namespace prl {
namespace {

std::unique_ptr<PolicyRolloutRun> make_rollouts(const TrainerInputs& inputs) {
  const RunConfiguration& c = inputs.configuration;
  const PolicyRolloutSetting setting{c.environment,
                                     c.seed,
                                     c.environments,
                                     c.steps_per_environment(),
                                     inputs.plan.layout.cut_rows > 0,
                                     RolloutLaunches::kWholeSegment,
                                     c.solved_return,
                                     states_before(c).get(),
                                     c.stagger_resets};
  return c.gpu_kernels == GpuKernels::kDevice ? policy_rollouts_on_device(setting, inputs.layout)
                                              : policy_rollouts_on_host(setting, inputs.layout);
}

// What collects and learns on the device.
class DeviceLoop {
 public:
  virtual ~DeviceLoop() = default;
  // Runs one round, notes its seconds in `outcome`, and copies the new parameters to the host. Throws DeviceError.
  virtual EndedEpisodes run(std::span<float> parameters, CommunicationLedger& ledger, RoundOutcome& outcome) = 0;
  virtual int updates_of_round() const = 0;
  virtual Diagnostics diagnostics() const { return {}; }
};

// --gpu-learner kernels: PPO wholly in our own kernels (device/learning/ppo_training.hpp), timed by the device's events.
class KernelLoop final : public DeviceLoop {
 public:
  KernelLoop(const RunConfiguration& c, const NetworkLayout& layout, std::span<float> parameters)
      : environments_(c.environments), on_device_(c.mode.needs_gpu) {
    const auto& ppo = std::get<PpoSetting>(c.rule);
    const LearnerPlan plan = learner_plan(c, {1, 0, 1});
    const PpoTrainingSetting setting{.environment = c.environment,
                                     .seed = c.seed,
                                     .environments = plan.environments,
                                     .steps = plan.steps,
                                     .learning_rate = ppo.learning_rate,
                                     .anneal_learning_rate = ppo.anneal_learning_rate,
                                     .total_rounds = static_cast<std::uint64_t>(plan.total_rounds),
                                     .gamma = ppo.gamma,
                                     .gae_lambda = ppo.gae_lambda,
                                     .loss = ppo.loss,
                                     .epochs = ppo.epochs,
                                     .minibatch = ppo.minibatch,
                                     .max_gradient_norm = ppo.max_gradient_norm,
                                     .normalise_advantages = ppo.normalise_advantages,
                                     .adam_beta1 = ppo.adam.beta1,
                                     .adam_beta2 = ppo.adam.beta2,
                                     .adam_epsilon = ppo.adam.epsilon,
                                     .solved_return = c.solved_return,
                                     .stagger_resets = c.stagger_resets};
    updates_ = ppo.epochs * ((c.steps_per_round - 1) / ppo.minibatch + 1);
    training_ = on_device_ ? ppo_training_on_device(setting, layout, parameters.data())
                           : ppo_training_on_host(setting, layout, parameters.data());
  }

  EndedEpisodes run(std::span<float> parameters, CommunicationLedger& ledger, RoundOutcome& outcome) override {
    outcome.kernel_seconds = training_->collect();
    switch_to(TimePart::kGradients);
    outcome.seconds = {outcome.kernel_seconds, training_->learn(), 0.0};
    // The copies are no part of the round where the CPU runs the kernels.
    switch_to(on_device_ ? TimePart::kTransfer : TimePart::kOther);
    const double begin = monotonic_seconds();
    EndedEpisodes episodes = training_->episodes();
    const double between = monotonic_seconds();
    std::ranges::copy(training_->parameters(), parameters.data());
    if (on_device_) {
      const double end = monotonic_seconds();
      ledger.add_message(Purpose::kControl, area(environments_, EndedEpisodes::kBytesOfEnvironment));
      ledger.add_transfer(Purpose::kControl, between - begin);
      ledger.add_message(Purpose::kWeights, parameters.size() * sizeof(float));
      ledger.add_transfer(Purpose::kWeights, end - between);
      outcome.seconds.learn += end - begin;
    }
    return episodes;
  }

  int updates_of_round() const override { return updates_; }

 private:
  int environments_;
  bool on_device_;
  int updates_ = 0;
  std::unique_ptr<PpoTrainingRun> training_;
};

// --gpu-learner in-place: a learner on tensors (algorithms/tensor/) views the rollout where the kernel has left it, and
// writes the parameters that the next launch reads.
class TensorLoop final : public DeviceLoop {
 public:
  TensorLoop(const TrainerInputs& inputs, std::span<float> parameters) : rollouts_(make_rollouts(inputs)) {
    const RunConfiguration& c = inputs.configuration;
    learner_ = make_tensor_learner(c.rule, inputs.layout, learner_plan(c, {1, 0, 1}), *rollouts_);
    learner_->start(parameters);
  }

  EndedEpisodes run(std::span<float> parameters, CommunicationLedger& ledger, RoundOutcome& outcome) override {
    const double begin = monotonic_seconds();
    outcome.kernel_seconds = rollouts_->collect_resident();
    switch_to(TimePart::kTransfer);
    EndedEpisodes episodes = take_episodes(ledger);
    const double collected = monotonic_seconds();
    switch_to(TimePart::kGradients);
    learner_->learn();
    // Waits for the device.
    learner_->copy_parameters(parameters);
    switch_to(TimePart::kOther);
    outcome.seconds = {collected - begin, monotonic_seconds() - collected, 0.0};
    return episodes;
  }

  int updates_of_round() const override { return learner_->updates_due(); }
  Diagnostics diagnostics() const override { return learner_->diagnostics(); }

 private:
  EndedEpisodes take_episodes(CommunicationLedger& ledger) {
    const double begin = monotonic_seconds();
    EndedEpisodes episodes = rollouts_->ended_episodes();
    if (rollouts_->on_device()) {
      const auto environments = static_cast<std::size_t>(rollouts_->resident_segment().environments);
      ledger.add_message(Purpose::kControl, environments * EndedEpisodes::kBytesOfEnvironment);
      ledger.add_transfer(Purpose::kControl, monotonic_seconds() - begin);
    }
    return episodes;
  }

  std::unique_ptr<PolicyRolloutRun> rollouts_;
  std::unique_ptr<TensorLearner> learner_;
};

class GpuTrainer final : public Trainer {
 public:
  GpuTrainer(const TrainerInputs& inputs, bool learns_in_kernels)
      : steps_(inputs.configuration.steps_per_round), parameters_(inputs.layout.parameter_count) {
    start_parameters(inputs.configuration, inputs.layout, parameters_.span());
    if (learns_in_kernels) {
      loop_ = std::make_unique<KernelLoop>(inputs.configuration, inputs.layout, parameters_.span());
    } else {
      loop_ = std::make_unique<TensorLoop>(inputs, parameters_.span());
    }
  }

  // `stop` is seen between rounds, since a launch runs to its end.
  bool run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) override {
    if (stop.load(std::memory_order_relaxed)) return false;
    take_role(ThreadRole::kActor);
    const PartScope collecting(TimePart::kEnvironments);
    const EndedEpisodes episodes = loop_->run(parameters_.span(), ledger_, outcome);
    outcome.lags.push_back(0);
    outcome.worker_collect_seconds.push_back(outcome.seconds.collect);
    outcome.environment_steps = steps_;
    outcome.worker_steps.push_back(outcome.environment_steps);
    outcome.training_return_sum = episodes.return_sum;
    outcome.training_episodes = episodes.count;
    outcome.steps_to_solved = episodes.steps_to_solved;
    return true;
  }

  std::span<float> local_parameters() override { return parameters_.span(); }
  void charge_step_cost(bool /*charge*/) override {}
  int updates_of_round() const override { return loop_->updates_of_round(); }
  Diagnostics diagnostics() const override { return loop_->diagnostics(); }
  std::optional<ReplayCounts> replay_counts() const override { return std::nullopt; }
  CommunicationLedger communication() override { return ledger_; }
  void reset_communication() override { ledger_.reset(); }

 private:
  long steps_;
  AlignedBuffer<float> parameters_;  // the host's copy, as of the last round
  std::unique_ptr<DeviceLoop> loop_;
  CommunicationLedger ledger_;
};

}  // namespace

void learn_from_gpu(const TrainerInputs& inputs, const LearnerMain& learner_main) {
  const std::string_view learner = learner_of_gpu_rollouts(inputs.configuration).name;
  if (learner == "kernels" || learner == "in-place") {
    GpuTrainer trainer(inputs, learner == "kernels");
    learner_main(trainer);
  } else {
    train_centrally(inputs, std::make_unique<GpuCollector>(inputs.plan, make_rollouts(inputs)), learner_main);
  }
}

}  // namespace prl
