#include "algorithms/presets/cleanrl.hpp"

namespace prl {
namespace {

// These are CleanRL's hyperparameters. Its ppo_continuous_action.py also treats a time limit as a termination, whereas
// prl bootstraps the value there.
RulePreset ppo(ActionKind actions) {
  RulePreset preset;
  preset.name = "cleanrl";
  preset.description = "CleanRL's ppo.py, or for continuous actions its ppo_continuous_action.py, which normalises";
  preset.network.hidden = {64, 64};
  preset.network.shared_trunk = false;
  PpoSetting setting;
  setting.anneal_learning_rate = true;
  setting.loss.clip_value = true;
  // CleanRL's coefficient of 0.5 multiplies half the squared error.
  setting.loss.value_coefficient = 0.25F;
  if (actions == ActionKind::kContinuous) {
    preset.environments = 1;
    preset.network.normalise_observations = preset.network.normalise_rewards = true;
  } else {
    preset.environments = 4;
    preset.steps_per_round = 512;
    setting.learning_rate = 2.5e-4F;
    setting.epochs = 4;
    setting.minibatch = 128;
    setting.loss.entropy_coefficient = 0.01F;
  }
  preset.setting = setting;
  return preset;
}

RulePreset dqn() {
  RulePreset preset;
  preset.name = "cleanrl";
  preset.description = "CleanRL's dqn.py, with the exploration schedule of its 500,000 steps";
  preset.network.hidden = {120, 84};
  preset.network.activation = Activation::kRelu;
  preset.environments = 1;
  preset.steps_per_round = 10;
  DqnSetting setting;
  setting.learning_rate = 2.5e-4F;
  setting.loss = {.loss = TdLoss::kSquared, .double_q = false};
  setting.batch = 128;
  setting.replay_capacity = 10'000;
  setting.learning_starts = 10'000;
  setting.train_every = 10;
  setting.target_interval = 500 / setting.train_every;
  setting.max_gradient_norm = 0.0F;
  setting.adam.epsilon = 1e-8F;
  setting.exploration.decay_steps = 250'000;
  preset.setting = setting;
  return preset;
}

}  // namespace

std::optional<RulePreset> cleanrl_preset(const RuleSetting& algorithm, ActionKind actions) {
  if (std::holds_alternative<PpoSetting>(algorithm)) return ppo(actions);
  if (std::holds_alternative<DqnSetting>(algorithm)) return dqn();
  return std::nullopt;
}

}  // namespace prl
