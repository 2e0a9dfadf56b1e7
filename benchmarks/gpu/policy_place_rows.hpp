// Checks the policy outside of the kernel that steps the environments.
#pragma once

#include "benchmarks/gpu/place.hpp"
#include "benchmarks/gpu/report.hpp"

namespace prl::gpu {

// check/policy_outside/SIZE/ENV: a segment as one launch has the bits of one with three launches a step
// (device/rollouts/stepwise_rollout.hpp).
void compare_policy_places(const Place& place, Report& report);

}  // namespace prl::gpu
