// Normalisation on tensors. The equations are those of core/policies/observation_normaliser.hpp and of
// algorithms/normalisation/running_moments.hpp and normalising_learner.hpp. Deviation: a batch's sums are in float32.
#pragma once

#include <torch/torch.h>

#include "core/policies/network_layout.hpp"

namespace prl {

// Uses the statistics in the flat `parameters`. An observation is the last dimension, and its images stay as they are.
torch::Tensor normalised_observations(const NetworkLayout& layout, const torch::Tensor& parameters,
                                      const torch::Tensor& observations);

// Scales the rewards by the variance of the discounted returns, which is in the flat `parameters`.
torch::Tensor normalised_rewards(const NetworkLayout& layout, const torch::Tensor& parameters,
                                 const torch::Tensor& rewards);

// Returns the discounted return G after each of the [T][N] steps. `running` has those of the episodes under way, and
// is brought up to date.
torch::Tensor discounted_returns(const torch::Tensor& rewards, const torch::Tensor& ends, float gamma,
                                 const torch::Tensor& running);

// Adds the samples to the statistics in the flat `parameters`. `samples` are [count][width] each, and have all features
// between them.
void merge_statistics(const BufferLayout& buffers, const torch::Tensor& parameters, torch::TensorList samples);

}  // namespace prl
