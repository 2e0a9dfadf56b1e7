// The MuJoCo tasks (tasks.hpp) as simulators, through MuJoCo's C API.
#pragma once

#include <cstdint>

#include "envs/mujoco/tasks.hpp"
#include "envs/runtime/simulator_backend.hpp"

namespace prl {

// An environment's saved state is this struct, followed by MuJoCo's mjSTATE_INTEGRATION.
struct MujocoEpisode {
  std::uint64_t seed = 0;
  std::uint64_t resets = 0;  // since it was seeded
  // Where forward progress is measured from. The torso's position lags the joints', so it cannot be computed from them.
  double x = 0.0;
};

// Throws EnvironmentError if the library or the model is missing.
SimulatorBackend mujoco_backend(const MujocoTask& task);

}  // namespace prl
