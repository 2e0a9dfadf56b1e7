#include "device/rollouts/rollout_memory.hpp"

#include <cstdint>
#include <stdexcept>
#include <string>

#include "device/platform/cuda_device.hpp"

namespace prl {

std::size_t rollout_bytes_per_environment(SegmentShape shape, int state_size) {
  shape.environments = 1;
  const std::size_t floats = static_cast<std::size_t>(state_size) + segment_floats(shape);
  const std::size_t bytes = sizeof(std::int32_t) + static_cast<std::size_t>(shape.steps);
  return floats * sizeof(float) + bytes;
}

void require_rollout_memory(const PolicyRolloutSetting& setting, std::size_t bytes_per_environment,
                            std::size_t fixed_bytes, std::size_t free_bytes) {
  if (setting.environments < 1 || setting.steps < 1) {
    throw std::invalid_argument("GPU rollouts of " + std::to_string(setting.environments) + " environments and " +
                                std::to_string(setting.steps) + " steps: give at least 1 of both");
  }
  const std::size_t wanted = fixed_bytes + static_cast<std::size_t>(setting.environments) * bytes_per_environment;
  if (wanted <= free_bytes) return;
  const std::size_t room = free_bytes > fixed_bytes ? (free_bytes - fixed_bytes) / bytes_per_environment : 0;
  const std::string need = "too little GPU memory: " + std::to_string(setting.environments) + " environments with " +
                           std::to_string(setting.steps) + " steps a segment need " + std::to_string(wanted >> 20) +
                           " MiB and " + std::to_string(free_bytes >> 20) + " MiB are free: ";
  throw DeviceError(need + (room > 0 ? "take at most " + std::to_string(room) + " environments, or shorter segments"
                                     : "end other programs that use the GPU, or take shorter segments"));
}

}  // namespace prl
