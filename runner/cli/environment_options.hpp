// The options that go with --env, in every command that has it.
#pragma once

#include "runner/config/environment_choice.hpp"

namespace CLI {  // NOLINT(readability-identifier-naming): CLI11's
class App;
}

namespace prl {

// Adds the options to `command`. Their values land in `options`, which must outlive `command`.
void add_environment_options(CLI::App& command, EnvironmentOptions& options);

}  // namespace prl
