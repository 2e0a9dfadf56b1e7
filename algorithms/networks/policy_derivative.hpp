// The policy's derivative by one row's head.
//
//   Gaussian:     d log pi / d mu_d = z_d / sigma_d,  d log pi / d s_d = z_d^2 - 1,  z = (a - mu) / sigma, sigma = exp(s);
//                 d entropy / d s_d = 1
//   categorical:  d log pi(a) / d l_k = [k = a] - pi_k,  d entropy / d l_k = -pi_k (log pi_k + entropy)
//
// Source: derivatives of the distributions in core/policies/action_distribution.hpp. What every rule with a policy builds on: a GPU's
// threads have a row each, a processor's registers several (algorithms/networks/policy_rows.hpp).
#pragma once

#include "core/numerics/host_device.hpp"
#include "core/policies/action_distribution.hpp"

namespace prl {

struct GaussianDerivative {
  float by_mean;
  float by_log_std;
};

// Of one dimension, whose action is z standard deviations from the mean.
PRL_HOST_DEVICE inline GaussianDerivative gaussian_derivative(float z, float inverse_std, float d_log_prob,
                                                              float d_entropy) {
  return {d_log_prob * z * inverse_std, d_log_prob * (z * z - 1.0F) + d_entropy};
}

// Of an action whose logit is minus infinity. It adds nothing to the entropy and has no derivative.
PRL_HOST_DEVICE inline bool is_masked(float log_prob) { return log_prob < -3e38F; }

PRL_HOST_DEVICE inline float entropy_term(float log_prob) {
  return is_masked(log_prob) ? 0.0F : fast_exp(log_prob) * log_prob;
}

// By one logit, whose action has the probability exp(log_prob) and was `chosen` or not.
PRL_HOST_DEVICE inline float categorical_derivative(float log_prob, bool chosen, float d_log_prob, float d_entropy,
                                                    float entropy) {
  const float probability = fast_exp(log_prob);
  const float indicator = chosen ? 1.0F : 0.0F;
  const float derivative = d_log_prob * (indicator - probability) - d_entropy * probability * (log_prob + entropy);
  return is_masked(log_prob) ? 0.0F : derivative;
}

// For a loss with derivative `d_log_prob` by log pi(action) and `d_entropy` by the entropy of this row: writes its
// derivative by the means, adds that by the log standard deviations to `d_log_std`. All are [size]. Returns the entropy.
PRL_HOST_DEVICE inline float gaussian_backward(const float* mean, const float* log_std, const float* action, int size,
                                               float d_log_prob, float d_entropy, float* d_mean, float* d_log_std) {
  float entropy = 0.0F;
  for (int d = 0; d < size; ++d) {
    const float inverse_std = fast_exp(-log_std[d]);
    const float z = (action[d] - mean[d]) * inverse_std;
    const GaussianDerivative derivative = gaussian_derivative(z, inverse_std, d_log_prob, d_entropy);
    d_mean[d] = derivative.by_mean;
    d_log_std[d] += derivative.by_log_std;
    entropy += log_std[d] + kHalfLogTwoPiE;
  }
  return entropy;
}

// The same by the logits [count].
PRL_HOST_DEVICE inline float categorical_backward(const float* logits, int count, int action, float d_log_prob,
                                                  float d_entropy, float* d_logits) {
  const float normaliser = log_sum_exp(logits, count);
  float entropy = 0.0F;
  for (int k = 0; k < count; ++k) {
    const float log_prob = logits[k] - normaliser;
    entropy -= entropy_term(log_prob);
  }
  for (int k = 0; k < count; ++k) {
    d_logits[k] = categorical_derivative(logits[k] - normaliser, k == action, d_log_prob, d_entropy, entropy);
  }
  return entropy;
}

}  // namespace prl
