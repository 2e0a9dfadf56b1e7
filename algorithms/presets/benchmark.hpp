// Preset `benchmark`: the three trainings that the study `stopwatch` times.
//
// PPO has settings for HalfCheetah-v5 and LunarLander-v3, and SAC for HalfCheetah-v5. They start from those of the
// preset `solve`, and experiments/tuning/README.md says how they were chosen.
#pragma once

#include <optional>
#include <string_view>

#include "algorithms/registry.hpp"

namespace prl {

// The preset of PPO or SAC, and nothing for other algorithms. Other environments get the settings of the task with
// their kind of actions, and a caveat.
std::optional<RulePreset> benchmark_preset(const RuleSetting& algorithm, std::string_view environment,
                                           ActionKind actions);

}  // namespace prl
