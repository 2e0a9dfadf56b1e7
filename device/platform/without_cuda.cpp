// A build without kernels: every question about a device has the same answer.
#include "device/learning/ppo_gradient_run.hpp"
#include "device/learning/table_training_run.hpp"
#include "device/platform/cuda_device.hpp"
#include "device/rollouts/policy_rollout_run.hpp"

namespace prl {
namespace {

constexpr const char* kNoKernels =
    "no CUDA device: this build has no GPU kernels; put nvcc 12 or later on the PATH and build with -DPRL_CUDA=ON";

}  // namespace

std::string_view cuda_toolkit_version() { return ""; }

CudaDeviceAnswer find_cuda_device() { return {std::nullopt, kNoKernels}; }

std::unique_ptr<PolicyRolloutRun> policy_rollouts_on_device(const PolicyRolloutSetting&, const NetworkLayout&) {
  throw DeviceError(kNoKernels);
}

std::unique_ptr<FusedPpoGradient> ppo_gradient_on_device(std::string_view, const NetworkLayout&,
                                                         const PpoLossSetting&) {
  throw DeviceError(kNoKernels);
}

std::unique_ptr<TableTrainingRun> table_training_on_device(const TransitionTable&, const TableTrainingSetting&,
                                                           std::span<const TabularTransition>) {
  throw DeviceError(kNoKernels);
}

}  // namespace prl
