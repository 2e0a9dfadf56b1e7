// The action distributions of core/policies/action_distribution.hpp on tensors, for autograd.
#pragma once

#include <torch/torch.h>

#include "core/policies/network_layout.hpp"

namespace prl {

struct PolicyTerms {
  torch::Tensor log_probs;  // [rows], of the actions that were taken
  torch::Tensor entropy;    // [rows]
};

// gSDE's log standard deviations (core/policies/state_dependent_noise.hpp), [rows][actions].
torch::Tensor state_dependent_log_stds(const torch::Tensor& features, const torch::Tensor& log_sigmas);

// `heads` [rows][head_size], `log_std` [head_size] or like the heads, `actions` [rows][action_size].
PolicyTerms policy_terms(ActionKind kind, const torch::Tensor& heads, const torch::Tensor& log_std,
                         const torch::Tensor& actions);

}  // namespace prl
