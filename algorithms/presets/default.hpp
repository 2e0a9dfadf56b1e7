// Preset `default`: what a run gets if it names no preset. It is the algorithm's most reliable preset with normalised
// observations and rewards, so that it learns a task on any scale.
//
// Settings and lengths were chosen on seeds from 101 up, on the tasks of the first table in docs/algorithms.md.
#pragma once

#include <span>
#include <string_view>

#include "algorithms/registry.hpp"

namespace prl {

inline constexpr std::string_view kDefaultPreset = "default";
// The default of --algorithm ape-x.
inline constexpr std::string_view kApexDefaultPreset = "apex-default";
inline constexpr long kDefaultSteps = 100'000;

inline bool is_default_preset(std::string_view name) { return name == kDefaultPreset || name == kApexDefaultPreset; }

// Derives a default from the preset `base`, for a network of any kind.
RulePreset as_default(RulePreset base);

// The default among an algorithm's named `presets`, of which there must be one at least.
RulePreset default_preset(std::span<const RulePreset> presets, std::string_view environment);

// The length of a run with the default preset.
long default_steps(const RuleSetting& algorithm, std::string_view environment);

}  // namespace prl
