#include "algorithms/presets/stable.hpp"

namespace prl {
namespace {

void normalise(NetworkSpec& network) { network.normalise_observations = network.normalise_rewards = true; }

// Gradients are nearly zero once every episode is solved. With a small epsilon Adam would still take full steps.
void stabilise(ActorCriticSetting& setting, RulePreset& preset) {
  preset.description = "stays solved on CartPole-v1: tuned with normalisation, Adam epsilon 3e-3, no entropy bonus";
  normalise(preset.network);
  setting.optimiser.adam.epsilon = 3e-3F;
  setting.loss.entropy_coefficient = 0.0F;
}

// Long n-step returns depend less on the network's own value estimates.
void stabilise(DqnSetting& setting, RulePreset& preset) {
  const bool prioritised = setting.replay == ReplayKind::kPrioritised;
  preset.description = prioritised ? "stays solved on CartPole-v1: apex with 64x64 tanh and 30-step returns"
                                   : "stays solved on CartPole-v1: 64x64 tanh, dueling, 30-step returns";
  preset.network.hidden = {64, 64};
  preset.network.activation = Activation::kTanh;
  setting.learning_rate = 2e-3F;
  setting.gamma = 0.995F;
  setting.n_step = 30;
  setting.loss = {.loss = TdLoss::kHuber, .double_q = true, .dueling = true};
  setting.train_every = 8;
  setting.target_interval = 50;
  setting.adam.epsilon = prioritised ? 1e-3F : 1e-2F;
}

}  // namespace

std::vector<RulePreset> stable_presets(std::span<const RulePreset> presets, std::string_view environment) {
  std::vector<RulePreset> derived;
  for (RulePreset preset : presets) {
    if (preset.name != "tuned" && preset.name != "apex") continue;
    preset.name = preset.name == "apex" ? "apex-stable" : "stable";
    if (auto* a2c = std::get_if<A2cSetting>(&preset.setting)) {
      stabilise(a2c->learner, preset);
    } else if (auto* vtrace = std::get_if<VtraceSetting>(&preset.setting)) {
      stabilise(vtrace->learner, preset);
    } else if (auto* dqn = std::get_if<DqnSetting>(&preset.setting)) {
      stabilise(*dqn, preset);
      if (environment != "CartPole-v1") preset.caveat = kNotTuned;
    } else if (preset.network.normalise_observations) {
      continue;
    } else {
      preset.description = "tuned with normalisation; also learns from an asynchronous worker's small batches";
      normalise(preset.network);
    }
    derived.push_back(preset);
  }
  return derived;
}

}  // namespace prl
