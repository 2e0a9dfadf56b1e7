// Times the rollouts of timed_rows.hpp with the CPU collector, as the baselines for the GPU.
//
//   cpu/rollout_64x64|rollout_256x256/ENV/environments:N             on one core
//   cpu_all_cores/rollout_64x64|rollout_256x256/ENV/environments:N   with a thread for each CPU that the process may use
#pragma once

#include "benchmarks/gpu/place.hpp"
#include "benchmarks/gpu/report.hpp"

namespace prl::gpu {

// The hardware threads that this process may run on.
int usable_cpus();

void time_cpu_rollouts(const Place& place, Report& report);

}  // namespace prl::gpu
