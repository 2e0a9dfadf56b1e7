// Chooses a run's preset, and fits the default one to the other options.
#pragma once

#include <string_view>

#include "runner/cli/train_options.hpp"

namespace prl {

// These presets promise another library's meaning of every option.
bool is_preset_of_library(std::string_view name);

// The preset that was named, or else that of the run's checkpoint, or else the default for the environment's
// observations. `options` are the `typed` ones with their shorthands replaced. Throws UsageError.
RulePreset choose_preset(const TrainOptions& typed, const TrainOptions& options, const EnvironmentInfo& environment);

// Rounds the default's environments, steps and episodes up to what the workers and environments can share.
void fit_default_sizes(const TrainOptions& options, RulePreset& preset, RunConfiguration& configuration);

}  // namespace prl
