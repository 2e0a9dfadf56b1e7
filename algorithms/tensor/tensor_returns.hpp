// The recursions of algorithms/returns/generalised_advantage.hpp and vtrace.hpp on tensors, for a GPU without our kernels.
//
//   x_t = d_t + k_t x_{t+1},   with k_t = 0 where the recursion is cut
//
// Both have this form. A parallel scan solves it in log2 T steps, so that a long rollout does not take a launch a step.
// Source: Hillis and Steele, "Data parallel algorithms" (1986). Sums have another order than the CPU's.
#pragma once

#include <torch/torch.h>

#include "core/rollouts/vtrace_coefficients.hpp"

namespace prl {

// Each tensor is [T][N], as in core/rollouts/time_major_segment.hpp.
struct RewardTensors {
  torch::Tensor rewards;
  torch::Tensor values;
  torch::Tensor bootstrap;
  torch::Tensor ends;
};

struct ReturnTensors {
  torch::Tensor advantages;
  torch::Tensor targets;
};

// Solves the recursion for the terms d and the factors k. The last step must be cut.
torch::Tensor scan_backwards(const torch::Tensor& terms, const torch::Tensor& factors, const torch::Tensor& cut);

ReturnTensors tensor_advantages(const RewardTensors& steps, float gamma, float lambda);
ReturnTensors tensor_vtrace(const RewardTensors& steps, const torch::Tensor& log_ratios,
                            const VtraceCoefficients& coefficients);

}  // namespace prl
