// Clipping by the global norm, then Adam or RMSProp, on flat tensors of whatever device: the steps of
// algorithms/optimisers/gradient_step.hpp, adam.hpp and rmsprop.hpp, which have the equations.
//
// The norm, the learning rate and the step's number lie on the device, so a step can be replayed. Adam is one launch.
#pragma once

#include <torch/torch.h>

#include <cstdint>
#include <vector>

#include "algorithms/optimisers/optimiser.hpp"
#include "algorithms/tensor/replayed_work.hpp"

namespace prl {

// Floats that describe a step: its learning rate, and its number, which counts from 1.
inline constexpr std::int64_t kStepWords = 2;

inline void describe_step(float learning_rate, long finished_updates, float* words) {
  words[0] = learning_rate;
  words[1] = static_cast<float>(finished_updates + 1);
}

class TensorOptimiser {
 public:
  // Steps `parameters` in place by `gradient`, which it overwrites. The setting's learning rate is not read.
  TensorOptimiser(torch::Tensor parameters, torch::Tensor gradient, const OptimiserSetting& setting);

  void step(const torch::Tensor& words);

  // Under the names that they have in the CPU's checkpoints.
  const NamedTensors& averages() const { return averages_; }

 private:
  void step_rmsprop(const torch::Tensor& learning_rate);

  OptimiserSetting setting_;
  torch::Tensor parameters_;
  torch::Tensor gradient_;
  torch::Tensor norm_offset_;  // 1e-6 / max_gradient_norm
  NamedTensors averages_;
  std::vector<std::vector<torch::Tensor>> pieces_;  // of the parameters, the gradient, and each average
};

}  // namespace prl
