// What to tell a user whose algorithm or environment prl lacks, or would use otherwise than they expect.
#pragma once

#include <string>

#include "runner/cli/train_options.hpp"

namespace prl {

// The refusal of an unknown --algorithm. It names the closest algorithm if the name is a published one.
std::string unknown_algorithm(const std::string& name);

// Warns of images that get no convolutions, and of action masks that were asked for and not found.
void warn_of_unused_inputs(const TrainOptions& typed, const EnvironmentInfo& info, RunConfiguration& configuration);

}  // namespace prl
