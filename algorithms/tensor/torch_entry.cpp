// The symbol by which learners reach this library (algorithms/tensor/torch_library.hpp).
#include <torch/torch.h>

#include <stdexcept>
#include <utility>
#include <variant>

#include "algorithms/networks/autograd_network.hpp"
#include "algorithms/tensor/gpu_learner.hpp"
#include "algorithms/tensor/network_device.hpp"
#include "algorithms/tensor/torch_library.hpp"

namespace prl {
namespace {

std::unique_ptr<DifferentiableNetwork> make_autograd(const NetworkLayout& layout) {
  return std::make_unique<AutogradNetwork>(layout);
}

torch::Device device_of(const GpuLearnerParts& parts) {
  if (parts.kernels.rollouts == nullptr) return NetworkDevice(parts.layout).device();
  return parts.kernels.rollouts->on_device() ? torch_gpu_device() : torch::Device(torch::kCPU);
}

std::unique_ptr<Learner> make_any_gpu_learner(const RuleSetting& setting, const GpuLearnerParts& parts) {
  std::unique_ptr<GpuQueue> queue;
  NetworkDevice::run([&] { queue = std::make_unique<GpuQueue>(device_of(parts)); });
  std::unique_ptr<Learner> learner;
  const auto make = [&](const auto& own) {
    if constexpr (requires { make_gpu_learner(own, parts, std::move(queue)); }) {
      learner = make_gpu_learner(own, parts, std::move(queue));
    } else {
      throw std::invalid_argument("this algorithm has no learner on tensors");
    }
  };
  queue->run([&] { std::visit(make, setting); });
  return learner;
}

TorchGpu describe_gpu() {
  TorchGpu gpu = describe_torch_gpu();
  gpu.graph_replays = graph_counts().replays;
  gpu.graph_fallbacks = graph_counts().fallbacks;
  return gpu;
}

}  // namespace
}  // namespace prl

extern "C" const prl::TorchLibrary* prl_torch_library() {
  static const prl::TorchLibrary library{prl::make_autograd, prl::make_autograd_mlp, prl::make_any_gpu_learner,
                                         prl::describe_gpu, prl::set_copy_listener};
  return &library;
}
