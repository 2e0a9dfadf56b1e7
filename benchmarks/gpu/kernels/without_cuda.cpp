// A build without CUDA throws the reason why there is no device when one of these kernels is asked for.
#include "benchmarks/gpu/kernels/q_learning_run.hpp"
#include "benchmarks/gpu/kernels/random_step_run.hpp"
#include "benchmarks/gpu/kernels/transfer_run.hpp"
#include "device/platform/cuda_device.hpp"

namespace prl {

std::unique_ptr<RandomStepRun> random_steps_on_device(std::string_view /*environment*/, std::uint64_t /*seed*/,
                                                      int /*count*/) {
  throw DeviceError(find_cuda_device().reason);
}

std::unique_ptr<QLearningRun> q_learning_on_device(const FlatTable& /*table*/, const QLearningSetting& /*setting*/) {
  throw DeviceError(find_cuda_device().reason);
}

std::unique_ptr<TransferRun> transfers_on_device(std::size_t /*bytes*/, HostMemory /*memory*/) {
  throw DeviceError(find_cuda_device().reason);
}

}  // namespace prl
