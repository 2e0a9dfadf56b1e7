#include "algorithms/tensor/tensor_device.hpp"

#include <c10/core/impl/VirtualGuardImpl.h>
#include <torch/version.h>

#include <chrono>
#include <stdexcept>
#include <string>

#include "algorithms/tensor/cuda_libraries.hpp"

#if TORCH_VERSION_MAJOR > 2 || TORCH_VERSION_MINOR >= 9
#define PRL_TORCH_HAS_DEVICE_STATISTICS
#include <c10/core/CachingDeviceAllocator.h>
#endif

namespace prl {
namespace {

CopyListener copy_listener = nullptr;

TorchGpu start_gpu() {
  TorchGpu gpu;
  gpu.reason = load_cuda_libraries(folder_of_loaded_torch());
  if (!gpu.reason.empty()) return gpu;
  const at::CUDAHooksInterface& hooks = at::detail::getCUDAHooks();
  if (hooks.hasCUDART()) gpu.cuda_version = static_cast<int>(hooks.versionCUDART());
  if (!torch::cuda::is_available()) {
    gpu.reason = "LibTorch finds no GPU";
    return gpu;
  }
  // By default cuDNN would round convolutions to TF32, and the learner would have less precision than the actors.
  at::Context& context = at::globalContext();
  context.setAllowTF32CuBLAS(false);
  context.setAllowTF32CuDNN(false);
  context.setBenchmarkCuDNN(false);
  context.setDeterministicCuDNN(true);
  gpu.tf32 = context.allowTF32CuBLAS() || context.allowTF32CuDNN();
  gpu.deterministic = context.deterministicCuDNN();
  return gpu;
}

const TorchGpu& started_gpu() {
  static const TorchGpu gpu = start_gpu();
  return gpu;
}

std::size_t peak_reserved_bytes() {
#ifdef PRL_TORCH_HAS_DEVICE_STATISTICS
  auto* const allocator = dynamic_cast<c10::DeviceAllocator*>(c10::GetAllocator(torch::kCUDA));
  if (allocator != nullptr && allocator->initialized()) {
    const auto all_pools = static_cast<std::size_t>(c10::CachingAllocator::StatType::AGGREGATE);
    return static_cast<std::size_t>(allocator->getDeviceStats(0).reserved_bytes.at(all_pools).peak);
  }
#endif
  return 0;
}

}  // namespace

TorchGpu describe_torch_gpu() {
  TorchGpu gpu = started_gpu();
  if (gpu.reason.empty() && at::detail::getCUDAHooks().hasCUDART()) gpu.peak_bytes = peak_reserved_bytes();
  return gpu;
}

torch::Device torch_gpu_device() {
  if (!started_gpu().reason.empty()) throw std::runtime_error(started_gpu().reason);
  return {torch::kCUDA, 0};
}

void set_copy_listener(CopyListener listener) { copy_listener = listener; }

void count_copy(CopyPurpose purpose, std::size_t bytes, double seconds) {
  if (copy_listener != nullptr) copy_listener(purpose, {.bytes = bytes, .copies = 1, .seconds = seconds});
}

void counted_copy(CopyPurpose purpose, const torch::Tensor& from, const torch::Tensor& to) {
  if (from.is_cuda() == to.is_cuda()) {
    to.copy_(from);
    return;
  }
  // A copy waits for the kernels before it, whose time is no transfer. Other streams go on.
  c10::impl::VirtualGuardImpl(torch::kCUDA).getStream(torch_gpu_device()).synchronize();
  const auto begin = std::chrono::steady_clock::now();
  to.copy_(from);
  const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - begin;
  count_copy(purpose, to.nbytes(), taken.count());
}

torch::Tensor moved_to(CopyPurpose purpose, const torch::Tensor& tensor, torch::Device device) {
  if (tensor.device().type() == device.type()) return tensor;
  torch::Tensor copy = torch::empty(tensor.sizes(), tensor.options().device(device));
  counted_copy(purpose, tensor, copy);
  return copy;
}

}  // namespace prl
