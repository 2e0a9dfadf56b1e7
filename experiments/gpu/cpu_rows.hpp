// Times the rollouts of timed_rows.hpp with the CPU collector on one core, as the baseline for the GPU.
#pragma once

#include "experiments/gpu/place.hpp"
#include "experiments/gpu/report.hpp"

namespace prl::gpu {

void time_cpu_rollouts(const Place& place, Report& report);

}  // namespace prl::gpu
