// Clipping by the global norm, then Adam or RMSProp, on flat tensors of whatever device: the steps of
// algorithms/optimisers/gradient_step.hpp, adam.hpp and rmsprop.hpp, which have the equations.
//
// The norm stays on the device, so that the host never waits for it.
#pragma once

#include <torch/torch.h>

#include "algorithms/optimisers/optimiser.hpp"
#include "algorithms/tensor/tensor_learner.hpp"

namespace prl {

class TensorOptimiser {
 public:
  // Steps `parameters` in place.
  TensorOptimiser(const torch::Tensor& parameters, const OptimiserSetting& setting, long total_rounds);

  void step(const torch::Tensor& gradient);
  // For a caller that anneals the learning rate itself.
  void step(const torch::Tensor& gradient, float learning_rate);
  void finish_round() { ++rounds_; }
  long rounds() const { return rounds_; }

  // What is left of `initial` in this round, if it is annealed like a learning rate.
  float annealed(float initial) const { return annealed_learning_rate(initial, rounds_, total_rounds_); }

  void copy_state(TensorOptimiserState& to) const;
  void restore_state(const TensorOptimiserState& from);

 private:
  void step_adam(const torch::Tensor& gradient, double learning_rate);
  void step_rmsprop(const torch::Tensor& gradient, double learning_rate);

  OptimiserSetting setting_;
  long total_rounds_;
  torch::Tensor parameters_;
  torch::Tensor first_moment_;
  torch::Tensor second_moment_;  // RMSProp's mean square
  long rounds_ = 0;
  long updates_ = 0;
};

}  // namespace prl
