// Preset `zoo`: the settings of RL Baselines3 Zoo for each environment, over Stable-Baselines3's defaults.
//
// Source: Raffin, "RL Baselines3 Zoo" (2020), hyperparams/{ppo,a2c,dqn}.yml at commit 22e3ff2. An entry serves every version
// of its environment. Deviation: normalisation statistics change once a round. SAC and TRPO have their entries in their folders.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <string_view>

#include "algorithms/registry.hpp"

namespace prl {

// The preset that `apply` makes of the environment's entry, or of a default one.
template <typename Entry>
RulePreset zoo_preset_from(std::span<const Entry> entries, std::string_view environment,
                           void (*apply)(const Entry&, RulePreset&)) {
  const std::string_view name = environment.substr(0, environment.rfind("-v"));
  const auto found =
      std::find_if(entries.begin(), entries.end(), [name](const Entry& entry) { return entry.name == name; });
  RulePreset preset;
  preset.name = "zoo";
  preset.description = "RL Baselines3 Zoo's settings for the environment";
  if (found == entries.end())
    preset.caveat = "it has no settings for this environment and uses Stable-Baselines3's defaults";
  apply(found == entries.end() ? Entry{} : *found, preset);
  return preset;
}

// The zoo preset of PPO, A2C or DQN, and nothing for other algorithms.
std::optional<RulePreset> zoo_preset(const RuleSetting& algorithm, std::string_view environment);

}  // namespace prl
