// What the algorithms have LibTorch for (core/process/torch_symbol.hpp).
#pragma once

#include <memory>

#include "algorithms/networks/differentiable_network.hpp"
#include "algorithms/networks/mlp_passes.hpp"
#include "algorithms/registry.hpp"
#include "algorithms/tensor/staged_rollouts.hpp"
#include "algorithms/tensor/tensor_dqn.hpp"
#include "algorithms/tensor/tensor_learner.hpp"
#include "algorithms/tensor/tensor_sac.hpp"
#include "algorithms/tensor/torch_gpu.hpp"
#include "core/accounting/device_copies.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

// What is made here computes in the thread that made it, and in no others.
struct TorchLibrary {
  // AutogradNetwork.
  std::unique_ptr<DifferentiableNetwork> (*make_autograd_network)(const NetworkLayout& layout);
  // As torch_has_gpu() and make_tensor_learner().
  bool (*has_gpu)();
  std::unique_ptr<TensorLearner> (*make_tensor_learner)(const RuleSetting& setting, const NetworkLayout& layout,
                                                        const LearnerPlan& plan, ResidentRollouts& rollouts);
  // As ask_torch_for_gpu() and make_staged_rollouts().
  TorchGpu (*describe_gpu)();
  std::unique_ptr<StagedRollouts> (*make_staged_rollouts)(const NetworkLayout& layout, const LearnerPlan& plan);
  // The library cannot link the program's accounts, so it is told where to report its copies.
  void (*set_copy_listener)(CopyListener listener);
  // As make_autograd_mlp(), make_tensor_sac() and make_tensor_dqn().
  std::unique_ptr<MlpPasses> (*make_autograd_mlp)(const NetworkLayout& layout, const MlpLayout& mlp);
  std::unique_ptr<TensorSac> (*make_tensor_sac)(const NetworkLayout& layout, const SacSetting& setting, int rows);
  std::unique_ptr<TensorDqn> (*make_tensor_dqn)(const NetworkLayout& layout, const DqnSetting& setting);
};

// Loads the library, at the first call. Throws std::runtime_error, one line, where that fails.
const TorchLibrary& torch_library();

}  // namespace prl
