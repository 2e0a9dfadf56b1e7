// Whether a run's rollouts fit a device's memory, asked before the first array is made.
#pragma once

#include <cstddef>

#include "device/rollouts/policy_rollout_run.hpp"

namespace prl {

// Bytes that a run has on a device for each of its environments: its state, and a segment of its rows.
std::size_t rollout_bytes_per_environment(SegmentShape shape, int state_size);

// Throws DeviceError, one line that says how many environments there is room for, where `fixed_bytes` for the network
// and the environments need more than is free; std::invalid_argument where a setting is below 1.
void require_rollout_memory(const PolicyRolloutSetting& setting, std::size_t bytes_per_environment,
                            std::size_t fixed_bytes, std::size_t free_bytes);

}  // namespace prl
