// Presets `stable` and `apex-stable`: settings whose policies stay at the target once they have reached it.
//
// They were chosen on seeds from 101 up, on CartPole-v1 (PPO: Pendulum-v1), in synchronous and asynchronous modes. The
// studies `rules` and `schedules` measure them on other seeds.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "algorithms/registry.hpp"

namespace prl {

// Derives the stable presets from `tuned` and `apex` among an algorithm's `presets`; none if it has neither.
std::vector<RulePreset> stable_presets(std::span<const RulePreset> presets, std::string_view environment);

}  // namespace prl
