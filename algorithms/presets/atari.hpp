// Presets for images: the Nature CNN's dense layer of 512, with the settings that are usual on Atari.
#pragma once

#include <vector>

#include "algorithms/registry.hpp"

namespace prl {

// The Atari presets of the algorithm that `defaults` belongs to; none if it cannot learn from images.
std::vector<RulePreset> atari_presets(const RuleSetting& defaults);

}  // namespace prl
