// Takes the place of mujoco_backend.cpp in a build that did not find MuJoCo's headers.
#include "envs/mujoco/mujoco_backend.hpp"

namespace prl {

SimulatorBackend mujoco_backend(const MujocoTask& /*task*/) {
  throw EnvironmentError("this prl was built without MuJoCo: install requirements.txt and build it again");
}

}  // namespace prl
