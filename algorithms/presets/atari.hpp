// Presets for images: the Nature CNN's dense layer of 512, with the settings that are usual on Atari.
#pragma once

#include <vector>

#include "algorithms/registry.hpp"

namespace prl {

// Of the algorithm that `defaults` belongs to; none if it does not learn from images.
std::vector<RulePreset> atari_presets(const RuleSetting& defaults);

}  // namespace prl
