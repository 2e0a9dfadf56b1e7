// Preset `zoo`: the settings of RL Baselines3 Zoo for each environment, over Stable-Baselines3's defaults.
//
// Source: Raffin, "RL Baselines3 Zoo" (2020), hyperparams/{ppo,a2c,dqn}.yml at commit 22e3ff2. An entry serves every version
// of its environment. Deviations: layers are always initialised orthogonally; there is no state-dependent exploration (gSDE),
// and the preset says so where the zoo uses it; normalisation statistics change once a round.
#pragma once

#include <optional>
#include <string_view>

#include "algorithms/registry.hpp"

namespace prl {

// Empty for algorithms that the zoo does not have.
std::optional<RulePreset> zoo_preset(const RuleSetting& algorithm, std::string_view environment);

}  // namespace prl
