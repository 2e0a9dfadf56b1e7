// Preset `solve`: settings with which a serial run reaches Gymnasium's reward threshold in few seconds.
//
// PPO has them for HalfCheetah-v5 and LunarLander-v3, and SAC for InvertedDoublePendulum-v5. experiments/tuning/ has the
// searches that found them, and the study `long_training` measures them on other seeds.
#pragma once

#include <optional>
#include <string_view>

#include "algorithms/registry.hpp"

namespace prl {

// The preset of PPO or SAC, and nothing for other algorithms. Other environments get the settings of the task with
// their kind of actions, and a caveat.
std::optional<RulePreset> solve_preset(const RuleSetting& algorithm, std::string_view environment, ActionKind actions);

}  // namespace prl
