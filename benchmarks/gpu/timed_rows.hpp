// The one list of timed GPU kernel launches. Google Benchmark runs them (benchmarks/micro/gpu_launches.cpp), and so
// does gpu_kernels, which needs no package.
//
//   random_steps|rollout_64x64|rollout_256x256|generalised_advantage|copy_to_host|ppo_64x64/ENV/environments:N
//   policy_inside|policy_outside/64x64|256x256/ENV/environments:N   a segment as one launch, or with three a step
//   q_learning_swept|q_learning_later_wins|q_learning_atomic/states:N
//   q_learning_agents|sarsa_agents|q_learning_model|q_learning_pool/states:N   the kernels of prl train
//   transfer_to_device|transfer_to_host/pageable|pinned/bytes:N
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "benchmarks/gpu/place.hpp"

namespace prl::gpu {

struct Launch {
  std::function<double()> seconds;  // launches once, timed by device events, or by the host's clock for copies
  std::string label = {};
};

struct TimedRow {
  std::string name;
  std::string rate;  // the unit of `amount` per second, such as steps/s
  double amount = 0.0;
  std::function<Launch()> prepare;  // throws DeviceError
};

// Lists the rows without touching a device.
std::vector<TimedRow> timed_rows(const Place& place);

}  // namespace prl::gpu
