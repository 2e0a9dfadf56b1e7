// Makes Gymnasium's models faster to step, with bitwise the same states.
//
// In every step, MuJoCo searches for bodies that may touch. These models have so few such pairs that a list of all of
// them is cheaper. They also need no cameras, lights or sensors, and no search for islands of constraints.
//
// MuJoCo does not promise equal results for this, so tests/envs/mujoco_test.cpp compares them over long runs.
#pragma once

#include <memory>
#include <string_view>

#include "envs/mujoco/library.hpp"

namespace prl {

// Returns the plain model of load_mujoco_model() unless both the file's text and MuJoCo's version are the tested ones.
std::shared_ptr<const mjModel> load_model_with_listed_contacts(std::string_view file);

}  // namespace prl
