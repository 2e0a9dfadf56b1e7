#include "algorithms/presets/solve.hpp"

namespace prl {
namespace {

RulePreset with_relu_networks(int width) {
  RulePreset preset;
  preset.name = "solve";
  preset.description = "solves HalfCheetah, LunarLander or InvertedDoublePendulum in few seconds";
  preset.network.hidden = {width, width};
  preset.network.shared_trunk = false;
  preset.network.activation = Activation::kRelu;
  preset.environments = 16;
  return preset;
}

RulePreset ppo_for_half_cheetah(std::string_view environment) {
  RulePreset preset = with_relu_networks(128);
  preset.network.normalise_observations = true;
  preset.network.normalise_rewards = true;
  preset.network.initial_log_std = -0.7F;
  preset.steps_per_round = 2048;
  PpoSetting& setting = preset.setting.emplace<PpoSetting>();
  setting.learning_rate = 8e-4F;
  setting.anneal_learning_rate = true;
  setting.gamma = 0.97F;
  setting.gae_lambda = 0.8F;
  setting.epochs = 8;
  setting.minibatch = 256;
  if (environment.starts_with("HalfCheetah-")) {
    // Not every environment can be staggered, so others keep their resets.
    preset.stagger_resets = true;
  } else {
    preset.caveat = "it has no settings for this environment and uses those of HalfCheetah-v5";
  }
  return preset;
}

RulePreset ppo_for_lunar_lander(std::string_view environment) {
  RulePreset preset = with_relu_networks(64);
  preset.network.normalise_observations = true;
  preset.network.normalise_rewards = true;
  preset.steps_per_round = 1024;
  PpoSetting& setting = preset.setting.emplace<PpoSetting>();
  setting.learning_rate = 1e-3F;
  setting.anneal_learning_rate = true;
  setting.gamma = 0.995F;
  setting.gae_lambda = 0.93F;
  setting.loss.entropy_coefficient = 0.003F;
  setting.epochs = 10;
  setting.minibatch = 128;
  if (!environment.starts_with("LunarLander-")) {
    preset.caveat = "it has no settings for this environment and uses those of LunarLander-v3";
  }
  return preset;
}

RulePreset sac_for_double_pendulum(std::string_view environment) {
  RulePreset preset = with_relu_networks(64);
  preset.network.uniform_initialisation = true;
  preset.steps_per_round = 32;
  SacSetting& setting = preset.setting.emplace<SacSetting>();
  setting.learning_rate = 4e-3F;
  setting.gamma = 0.98F;
  setting.tau = 0.05F;
  setting.batch = 128;
  setting.learning_starts = 512;
  if (!environment.starts_with("InvertedDoublePendulum-")) {
    preset.caveat = "it has no settings for this environment and uses those of InvertedDoublePendulum-v5";
  }
  return preset;
}

}  // namespace

std::optional<RulePreset> solve_preset(const RuleSetting& algorithm, std::string_view environment, ActionKind actions) {
  if (std::holds_alternative<SacSetting>(algorithm)) return sac_for_double_pendulum(environment);
  if (!std::holds_alternative<PpoSetting>(algorithm)) return std::nullopt;
  if (actions == ActionKind::kContinuous) return ppo_for_half_cheetah(environment);
  return ppo_for_lunar_lander(environment);
}

}  // namespace prl
