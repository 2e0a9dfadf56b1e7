// What the algorithms have LibTorch for (core/process/torch_symbol.hpp).
#pragma once

#include <memory>

#include "algorithms/networks/differentiable_network.hpp"
#include "algorithms/networks/mlp_passes.hpp"
#include "algorithms/registry.hpp"
#include "algorithms/tensor/gpu_learner_factory.hpp"
#include "algorithms/tensor/torch_gpu.hpp"
#include "core/accounting/device_copies.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

// What is made here computes in the thread that made it, and in no others.
struct TorchLibrary {
  // AutogradNetwork.
  std::unique_ptr<DifferentiableNetwork> (*make_autograd_network)(const NetworkLayout& layout);
  std::unique_ptr<MlpPasses> (*make_autograd_mlp)(const NetworkLayout& layout, const MlpLayout& mlp);
  std::unique_ptr<Learner> (*make_gpu_learner)(const RuleSetting& setting, const GpuLearnerParts& parts);
  // As ask_torch_for_gpu().
  TorchGpu (*describe_gpu)();
  // The library cannot link the program's accounts, so it is told where to report its copies.
  void (*set_copy_listener)(CopyListener listener);
};

// Loads the library, at the first call. Throws std::runtime_error, one line, where that fails.
const TorchLibrary& torch_library();

}  // namespace prl
