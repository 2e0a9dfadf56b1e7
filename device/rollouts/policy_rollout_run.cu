// The device's form.
#include "device/rollouts/policy_rollout_run.hpp"

#include "device/platform/cuda_place.cuh"
#include "device/rollouts/policy_rollout_launch.hpp"
#include "device/rollouts/rollout_memory.hpp"

namespace prl {

std::unique_ptr<PolicyRolloutRun> policy_rollouts_on_device(const PolicyRolloutSetting& setting,
                                                            const NetworkLayout& layout) {
  const std::size_t network_bytes =
      layout.parameter_count * sizeof(float) + wide_weight_words(rollout_network(layout)) * sizeof(HalfPair);
  const CudaDeviceAnswer answer = find_cuda_device();
  if (!answer.device) throw DeviceError(answer.reason);
  const auto check_memory = [&](const SegmentShape& shape, int state_size) {
    const std::size_t each = rollout_bytes_per_environment(shape, state_size);
    require_rollout_memory(setting, each, network_bytes, answer.device->free_bytes);
  };
  return make_policy_rollouts<CudaPlace>(setting, layout, check_memory);
}

}  // namespace prl
