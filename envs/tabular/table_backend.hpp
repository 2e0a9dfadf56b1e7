// A built-in tabular task as a Simulator, for rollouts and evaluations. Its observation is the state's index.
#pragma once

#include <string>

#include "envs/runtime/simulator_backend.hpp"

namespace prl {

// Throws std::invalid_argument for a name that envs/tabular/registry.hpp does not know.
SimulatorBackend table_backend(const std::string& name);

}  // namespace prl
