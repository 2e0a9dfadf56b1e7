// Warns that the preset of a run may not be the one that its user wants, and names a better one.
#pragma once

#include <string>
#include <vector>

#include "runner/cli/train_options.hpp"

namespace prl {

// A preset may lack settings for the environment, or be prl's default under the options of another library. `options`
// have their shorthands replaced, and `preset_was_named` is false for the algorithm's first preset.
std::vector<std::string> preset_warnings(const RulePreset& preset, bool preset_was_named, const TrainOptions& options,
                                         const EnvironmentInfo& environment);

// Adds a line to the summary of a run that has the default task and was left with the default preset.
void print_preset_hint(const TrainOptions& options, const RunConfiguration& configuration);

}  // namespace prl
