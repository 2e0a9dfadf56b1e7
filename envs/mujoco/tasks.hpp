// Gymnasium's MuJoCo tasks, version 5, with their default arguments.
//
//   reward = w_f (x' - x) / dt + w_h [healthy] - w_a |a|^2 - w_c |clip(contact forces, -1, 1)|^2
//   observation = (joint positions without the first few, clipped joint velocities, clipped contact forces if w_c > 0)
//
// An episode terminates when the body is not healthy. Source: Gymnasium 1.4.0, gymnasium.envs.mujoco. Deviations: actions
// are clipped to their bounds before they are charged for, as under Gymnasium's ClipAction wrapper; initial states have
// Gymnasium's distribution and this suite's random numbers.
#pragma once

#include <limits>
#include <span>
#include <string_view>

namespace prl {

inline constexpr int kMujocoTimeLimit = 1000;

struct MujocoTask {
  std::string_view name;
  std::string_view model;  // a file that Gymnasium ships
  int observation_size = 0;
  int action_size = 0;
  int frame_skip = 1;
  int hidden_positions = 0;
  double velocity_bound = std::numeric_limits<double>::infinity();
  double reset_noise = 0.0;
  bool normal_velocity_noise = false;  // otherwise the noise is uniform, as for positions
  bool tracks_torso = false;           // x is the torso's position; otherwise the first joint's
  double forward_weight = 1.0;
  double healthy_reward = 1.0;
  double control_weight = 0.0;
  double contact_weight = 0.0;
  bool (*healthy)(std::span<const double> positions, std::span<const double> velocities) = nullptr;
};

std::span<const MujocoTask> mujoco_tasks();

// The task of that name, or null if there is none.
const MujocoTask* find_mujoco_task(std::string_view name);

}  // namespace prl
