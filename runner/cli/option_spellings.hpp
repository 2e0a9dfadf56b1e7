// Lets the values of a command's options be typed in the forms of spelling.hpp.
#pragma once

#include <string>
#include <vector>

#include "runner/cli/train_options.hpp"

namespace prl {

// Call it once all options are added. The form follows from the type that --help shows.
void accept_usual_spellings(CLI::App& command);

// The names that --algorithm takes.
std::vector<std::string> algorithm_names();

// With --algorithm a3c, impala or ape-x replaced by its algorithm and parallel mode, and recurrent-ppo or maskable-ppo by
// PPO with sb3-contrib's settings. Throws UsageError where another option contradicts the name.
TrainOptions without_shorthand(TrainOptions options);

}  // namespace prl
