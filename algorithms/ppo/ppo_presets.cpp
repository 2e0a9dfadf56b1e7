#include "algorithms/ppo/ppo_presets.hpp"

namespace prl {
namespace {

RulePreset document_preset() {
  RulePreset preset;
  preset.name = "d4";
  preset.description = "document D4's lr 3e-4, gamma 0.99, lambda 0.95 and clip 0.2; we assume a 256x256 trunk";
  preset.network.hidden = {256, 256};
  preset.network.shared_trunk = true;
  return preset;
}

// What the document leaves open is the best of experiments/studies/ppo_search.toml, on seeds 101 to 103.
RulePreset faithful_preset() {
  RulePreset preset = document_preset();
  preset.name = "d4-faithful";
  preset.description = "d4 with further assumptions: a hidden layer in the value head, relu, normalised rewards";
  preset.network.value_hidden = {64};
  preset.network.activation = Activation::kRelu;
  preset.network.normalise_rewards = true;
  return preset;
}

RulePreset stable_baselines_preset() {
  RulePreset preset = document_preset();
  preset.name = "sb3";
  preset.description = "Stable-Baselines3's defaults, but with two separate 256x256 tanh networks";
  preset.network.shared_trunk = false;
  return preset;
}

RulePreset tuned_preset(std::string_view environment) {
  RulePreset preset;
  preset.name = "tuned";
  preset.description = "settings tuned for the environment";
  preset.network.hidden = {64, 64};
  preset.network.shared_trunk = false;
  PpoSetting setting;
  setting.learning_rate = 1e-3F;
  setting.anneal_learning_rate = true;
  if (environment == "Pendulum-v1") {
    preset.network.initial_log_std = 0.7F;
    setting.gamma = 0.95F;
  } else if (environment == "Acrobot-v1") {
    setting.gae_lambda = 0.94F;
    setting.minibatch = 128;
  } else {
    setting.minibatch = 256;
    if (environment != "CartPole-v1") preset.caveat = kNotTuned;
  }
  preset.setting = setting;
  return preset;
}

// Found by a search for the fewest seconds until Pendulum-v1 has a mean return of -200 and CartPole-v1 one of 475.
RulePreset fast_preset(std::string_view environment) {
  RulePreset preset;
  preset.name = "fast";
  preset.description = "a good policy in the fewest seconds: 64x64 relu, rounds of 4096 steps, 2 epochs, lr 4e-3";
  preset.network.hidden = {64, 64};
  preset.network.shared_trunk = false;
  preset.network.activation = Activation::kRelu;
  preset.steps_per_round = 4096;
  PpoSetting setting;
  setting.learning_rate = 4e-3F;
  setting.anneal_learning_rate = true;
  setting.epochs = 2;
  setting.minibatch = 256;
  if (environment == "Pendulum-v1") {
    preset.network.initial_log_std = 0.7F;
    setting.gamma = 0.95F;
  }
  preset.setting = setting;
  return preset;
}

// Chosen on seeds 1 and 2 of CartPole without velocities.
RulePreset lstm_preset() {
  RulePreset preset;
  preset.name = "lstm";
  preset.description = "for --recurrent lstm: a layer and an LSTM of 64, sequences of 64 steps, normalisation, lr 2e-3";
  preset.network.hidden = {64};
  preset.network.shared_trunk = false;
  preset.network.recurrent = true;
  preset.network.normalise_observations = preset.network.normalise_rewards = true;
  preset.steps_per_round = 1024;
  PpoSetting setting;
  setting.learning_rate = 2e-3F;
  setting.anneal_learning_rate = true;
  setting.epochs = 4;
  setting.minibatch = 256;
  preset.setting = setting;
  return preset;
}

// Tried on seeds 1 to 3 of MiniGrid-Empty-5x5. Most cells of a grid never change, which normalisation takes out.
RulePreset symbols_preset() {
  RulePreset preset;
  preset.name = "symbols";
  preset.description = "for small symbolic images: 64x64 tanh with normalisation, 8 environments of 128 steps";
  preset.network.hidden = {64, 64};
  preset.network.shared_trunk = false;
  preset.network.normalise_observations = true;
  preset.steps_per_round = 1024;
  preset.environments = 8;
  preset.setting = PpoSetting();
  return preset;
}

}  // namespace

std::vector<RulePreset> ppo_presets(std::string_view environment) {
  return {document_preset(), stable_baselines_preset(), tuned_preset(environment), fast_preset(environment),
          lstm_preset(),     symbols_preset(),          faithful_preset()};
}

}  // namespace prl
