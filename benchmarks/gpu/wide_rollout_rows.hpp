// Rollouts with networks of 256x256 on tensor cores, checked.
#pragma once

#include "benchmarks/gpu/place.hpp"
#include "benchmarks/gpu/report.hpp"

namespace prl::gpu {

// check/rollout_256x256/ENV: two segments against the processor's policy in single precision
// (benchmarks/gpu/kernels/rollout_replay.hpp).
void check_wide_rollouts(const Place& place, Report& report);

}  // namespace prl::gpu
