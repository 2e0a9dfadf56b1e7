// Preset `benchmark`: settings for the trainings that the studies `stopwatch` and `algorithms` time.
//
// PPO has settings for HalfCheetah-v5 and LunarLander-v3, and SAC and TRPO for HalfCheetah-v5.
// experiments/tuning/README.md says how they were chosen.
#pragma once

#include <optional>
#include <string_view>

#include "algorithms/registry.hpp"

namespace prl {

// The preset of PPO, SAC or TRPO, and nothing for other algorithms. Other environments get the settings of one of
// those tasks, and a caveat.
std::optional<RulePreset> benchmark_preset(const RuleSetting& algorithm, std::string_view environment,
                                           ActionKind actions);

}  // namespace prl
