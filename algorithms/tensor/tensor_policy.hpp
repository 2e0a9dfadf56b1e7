// The action distributions of core/policies/action_distribution.hpp on tensors, for autograd.
#pragma once

#include <torch/torch.h>

#include "core/policies/network_layout.hpp"

namespace prl {

struct PolicyTerms {
  torch::Tensor log_probs;  // [rows], of the actions that were taken
  torch::Tensor entropy;    // [rows]
};

// `heads` [rows][head_size], `log_std` [head_size] of a Gaussian policy, `actions` [rows][action_size].
PolicyTerms policy_terms(ActionKind kind, const torch::Tensor& heads, const torch::Tensor& log_std,
                         const torch::Tensor& actions);

}  // namespace prl
