// The rollouts of timed_rows.hpp by the CPU's own collector, on one core of the same machine: what a GPU has to beat.
#pragma once

#include "experiments/gpu/place.hpp"
#include "experiments/gpu/report.hpp"

namespace prl::gpu {

void time_cpu_rollouts(const Place& place, Report& report);

}  // namespace prl::gpu
