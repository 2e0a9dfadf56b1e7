// Warns that the preset of a run may not be the one that its user wants, and names a better one.
#pragma once

#include <string>
#include <vector>

#include "runner/cli/train_options.hpp"

namespace prl {

// A preset may lack settings for the environment, or be prl's default under the options of another library. `options`
// have their shorthands replaced.
std::vector<std::string> preset_warnings(const RulePreset& preset, const TrainOptions& options,
                                         const EnvironmentInfo& environment);

}  // namespace prl
