#include "runner/trainers/kernel_rounds.hpp"

#include <algorithm>

#include "core/accounting/time_account.hpp"
#include "runner/trainers/central_rounds.hpp"
#include "runner/trainers/resident_rounds.hpp"
#include "runner/trainers/starting_parameters.hpp"

namespace prl {

KernelRounds::KernelRounds(const RunConfiguration& configuration, const NetworkLayout& layout)
    : configuration_(configuration), on_device_(mode_of(configuration).needs_gpu), parameters_(layout.parameter_count) {
  const auto& ppo = std::get<PpoSetting>(configuration.rule);
  const LearnerPlan plan = learner_plan(configuration, {1, 0, 1});
  const PpoTrainingSetting setting{.environment = configuration.environment,
                                   .seed = configuration.seed,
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
                                   .solved_return = configuration.solved_return,
                                   .stagger_resets = configuration.stagger_resets};
  updates_ = ppo.epochs * ((configuration.steps_per_round - 1) / ppo.minibatch + 1);
  start_parameters(configuration, layout, parameters_.span());
  training_ = on_device_ ? ppo_training_on_device(setting, layout, parameters_.data())
                         : ppo_training_on_host(setting, layout, parameters_.data());
}

bool KernelRounds::run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) {
  if (stop.load(std::memory_order_relaxed)) return false;
  take_role(ThreadRole::kActor);
  const PartScope collecting(TimePart::kEnvironments);
  outcome.kernel_seconds = training_->collect();
  switch_to(TimePart::kGradients);
  outcome.seconds = {outcome.kernel_seconds, training_->learn(), 0.0};
  // Without a device the copies are no part of the round.
  switch_to(on_device_ ? TimePart::kTransfer : TimePart::kOther);
  const double begin = monotonic_seconds();
  const EndedEpisodes episodes = training_->episodes();
  const double between = monotonic_seconds();
  std::ranges::copy(training_->parameters(), parameters_.data());
  if (on_device_) {
    const double end = monotonic_seconds();
    ledger_.add_message(Purpose::kControl, area(configuration_.environments, EndedEpisodes::kBytesOfEnvironment));
    ledger_.add_transfer(Purpose::kControl, between - begin);
    ledger_.add_message(Purpose::kWeights, parameters_.size() * sizeof(float));
    ledger_.add_transfer(Purpose::kWeights, end - between);
    outcome.seconds.learn += end - begin;
  }
  count_device_round(episodes, configuration_.steps_per_round, outcome);
  return true;
}

}  // namespace prl
