#include "algorithms/presets/default.hpp"

#include <algorithm>

namespace prl {
namespace {

bool is_pendulum(std::string_view environment) {
  return environment == "Pendulum-v1" || environment == "gym:Pendulum-v1";
}

// The zoo's settings of SAC are for long runs on large networks, which only the tasks that it lists are worth.
bool suits_sac(const RulePreset& preset, std::string_view environment) {
  if (preset.name == "zoo") return preset.caveat.empty() && !is_pendulum(environment);
  return preset.name == "fast";
}

}  // namespace

RulePreset as_default(RulePreset base) {
  const bool is_apex = base.name.starts_with("apex");
  base.name = is_apex ? kApexDefaultPreset : kDefaultPreset;
  base.description = is_apex ? "apex-stable with normalisation; the default of ape-x"
                             : "reliable settings that normalise observations and rewards";
  base.caveat = {};
  base.network.normalise_observations = true;
  base.network.normalise_rewards = true;
  return base;
}

RulePreset default_preset(std::span<const RulePreset> presets, std::string_view environment) {
  const auto is_base = [environment](const RulePreset& preset) {
    if (std::holds_alternative<SacSetting>(preset.setting)) return suits_sac(preset, environment);
    return preset.name == "stable" || preset.name == "baseline";
  };
  const auto found = std::ranges::find_if(presets, is_base);
  RulePreset preset = as_default(found != presets.end() ? *found : presets.front());
  if (auto* const ppo = std::get_if<PpoSetting>(&preset.setting); ppo != nullptr && is_pendulum(environment)) {
    ppo->minibatch = 256;  // with smaller ones, normalised runs often lose what they have learned
  }
  // The 30-step returns of stable suit CartPole-v1 alone. These settings solve it too, and do better on Acrobot-v1.
  if (auto* const dqn = std::get_if<DqnSetting>(&preset.setting)) {
    dqn->n_step = 10;
    dqn->train_every = 4;
    dqn->learning_rate = 1e-3F;
  }
  return preset;
}

long default_steps(const RuleSetting& algorithm, std::string_view environment) {
  if (std::holds_alternative<ReinforceSetting>(algorithm)) return 500'000;
  if (std::holds_alternative<MappoSetting>(algorithm) || std::holds_alternative<IppoSetting>(algorithm)) return 600'000;
  if (!is_pendulum(environment)) return kDefaultSteps;
  if (std::holds_alternative<PpoSetting>(algorithm)) return 200'000;
  return std::holds_alternative<SacSetting>(algorithm) ? 20'000 : kDefaultSteps;
}

}  // namespace prl
