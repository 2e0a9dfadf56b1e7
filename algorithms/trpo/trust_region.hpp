// TRPO's objective, constraint and Fisher product around the parameters theta_0, on one shard's samples:
//
//   surrogate   L(theta) = mean A pi_theta(a | s) / pi_behaviour(a | s)
//   divergence  D(theta) = mean KL(pi_0(s) || pi_theta(s))
//   Fisher      F v = mean J^T M J v,   J the Jacobian of the distribution's parameters by theta
//
// M is diag(1 / sigma^2, 2) for a Gaussian's means and log deviations, and diag(p) - p p^T for logits. F is the Hessian of D
// at theta_0. Source: Schulman et al., "Trust region policy optimization" (ICML 2015), appendix C.1. Deviation: none. With
// gSDE, J treats the features in the deviations as constants; D does not.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "algorithms/networks/mlp.hpp"
#include "algorithms/networks/mlp_passes.hpp"
#include "algorithms/networks/policy_deviations.hpp"
#include "algorithms/returns/advantage_samples.hpp"

namespace prl {

// Sums over the shard's `rows` are divided by `total_rows`, so the shards' results add up to the batch's means.
class TrustRegion {
 public:
  struct Trial {
    double improvement = 0.0;  // L(theta) - L(theta_0)
    double divergence = 0.0;
  };

  // `samples` must outlive this; their observations are the network's inputs, unless use_inputs() gives others.
  TrustRegion(const NetworkLayout& layout, const SampleColumns& samples, int rows, int total_rows);
  void use_inputs(const float* inputs) { inputs_ = inputs; }

  // Makes `parameters` theta_0 and writes the policy's part of grad L. Returns the mean entropy.
  double gradient(const float* parameters, std::span<float> result);
  // Writes the policy's part of F v. Call it only between gradient() and the first trial().
  void fisher_product(const float* parameters, const float* v, std::span<float> result);
  Trial trial(const float* parameters);

 private:
  void forward(const float* parameters);
  double divergence_of(int row) const;

  NetworkSpec spec_;
  std::vector<int> counts_;  // the size of each categorical distribution; empty for a Gaussian
  const SampleColumns& samples_;
  const float* inputs_;
  TypedField<float> mask_;
  AlignedBuffer<float> masked_heads_;
  int rows_;
  float weight_;
  std::unique_ptr<MlpPasses> network_;
  PolicyDeviations deviations_;
  const float* heads_ = nullptr;
  const float* log_stds_ = nullptr;
  AlignedBuffer<float> first_heads_;  // the policy's outputs at theta_0
  AlignedBuffer<float> first_log_stds_;
  AlignedBuffer<float> first_ratios_;
  AlignedBuffer<float> metric_;  // 1 / sigma^2, or p
  AlignedBuffer<float> d_heads_;
};

}  // namespace prl
