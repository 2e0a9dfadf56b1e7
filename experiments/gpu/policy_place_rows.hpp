// What it costs to have the policy outside of the kernel that steps the environments.
#pragma once

#include "experiments/gpu/place.hpp"
#include "experiments/gpu/report.hpp"

namespace prl::gpu {

// policy_inside|policy_outside/64x64|256x256/ENV/environments:N: a segment as one launch, and the same with three
// launches a step (device/rollouts/stepwise_rollout.hpp). check/policy_outside/SIZE/ENV: both have the same bits.
void compare_policy_places(const Place& place, Report& report);

}  // namespace prl::gpu
