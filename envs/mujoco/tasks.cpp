#include "envs/mujoco/tasks.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace prl {
namespace {

using Values = std::span<const double>;

bool all_below(Values values, double bound) {
  return std::all_of(values.begin(), values.end(), [bound](double value) { return std::abs(value) < bound; });
}

bool always(Values /*positions*/, Values /*velocities*/) { return true; }

bool hopper_stands(Values positions, Values velocities) {
  return positions[1] > 0.7 && std::abs(positions[2]) < 0.2 && all_below(positions.subspan(2), 100.0) &&
         all_below(velocities, 100.0);
}

bool walker_stands(Values positions, Values /*velocities*/) {
  return positions[1] > 0.8 && positions[1] < 2.0 && std::abs(positions[2]) < 1.0;
}

bool ant_stands(Values positions, Values /*velocities*/) { return positions[2] >= 0.2 && positions[2] <= 1.0; }

bool pole_stands(Values positions, Values /*velocities*/) { return std::abs(positions[1]) <= 0.2; }

constexpr std::array<MujocoTask, 5> kTasks = {{
    {.name = "HalfCheetah-v5",
     .model = "half_cheetah.xml",
     .observation_size = 17,
     .action_size = 6,
     .frame_skip = 5,
     .hidden_positions = 1,
     .reset_noise = 0.1,
     .normal_velocity_noise = true,
     .healthy_reward = 0.0,
     .control_weight = 0.1,
     .healthy = always},
    {.name = "Hopper-v5",
     .model = "hopper.xml",
     .observation_size = 11,
     .action_size = 3,
     .frame_skip = 4,
     .hidden_positions = 1,
     .velocity_bound = 10.0,
     .reset_noise = 5e-3,
     .control_weight = 1e-3,
     .healthy = hopper_stands},
    {.name = "Walker2d-v5",
     .model = "walker2d_v5.xml",
     .observation_size = 17,
     .action_size = 6,
     .frame_skip = 4,
     .hidden_positions = 1,
     .velocity_bound = 10.0,
     .reset_noise = 5e-3,
     .control_weight = 1e-3,
     .healthy = walker_stands},
    {.name = "Ant-v5",
     .model = "ant.xml",
     .observation_size = 105,
     .action_size = 8,
     .frame_skip = 5,
     .hidden_positions = 2,
     .reset_noise = 0.1,
     .normal_velocity_noise = true,
     .tracks_torso = true,
     .control_weight = 0.5,
     .contact_weight = 5e-4,
     .healthy = ant_stands},
    {.name = "InvertedPendulum-v5",
     .model = "inverted_pendulum.xml",
     .observation_size = 4,
     .action_size = 1,
     .frame_skip = 2,
     .reset_noise = 0.01,
     .forward_weight = 0.0,
     .healthy = pole_stands},
}};

}  // namespace

std::span<const MujocoTask> mujoco_tasks() { return kTasks; }

const MujocoTask* find_mujoco_task(std::string_view name) {
  for (const MujocoTask& task : kTasks) {
    if (task.name == name) return &task;
  }
  return nullptr;
}

}  // namespace prl
