#include "algorithms/networks/policy_rows.hpp"

#include "algorithms/networks/policy_derivative.hpp"
#include "core/numerics/loop_hints.hpp"

namespace prl {

std::span<const float> PolicyRows::log_probs(const float* heads, const float* actions, int rows) {
  heads_ = heads;
  actions_ = actions;
  rows_ = rows;
  return distribution_.log_probs(heads, actions, rows);
}

std::span<const float> PolicyRows::backward(const float* d_log_probs, float d_entropy, float* d_heads, float* d_log_std,
                                            float* log_std_terms) {
  if (spec_.action_kind == ActionKind::kContinuous) {
    gaussian_backward(d_log_probs, d_entropy, d_heads, d_log_std, log_std_terms);
  } else if (spec_.action_kind == ActionKind::kMultiDiscrete) {
    multi_categorical_backward(d_log_probs, d_entropy, d_heads);
  } else {
    categorical_backward(d_log_probs, d_entropy, d_heads);
  }
  return std::span(entropies_).first(static_cast<std::size_t>(rows_));
}

void PolicyRows::gaussian_backward(const float* d_log_probs, float d_entropy, float* d_heads, float* d_log_std,
                                   float* log_std_terms) {
  const int size = spec_.head_size;
  if (spec_.sde) {
    for (int r = 0; r < rows_; ++r) {
      const int at = r * size;
      entropies_[static_cast<std::size_t>(r)] = prl::gaussian_backward(
          heads_ + at, log_std_ + at, actions_ + at, size, d_log_probs[r], d_entropy, d_heads + at, d_log_std + at);
    }
    return;
  }
  float entropy = 0.0F;
  for (int d = 0; d < size; ++d) {
    const float inverse_std = fast_exp(-log_std_[d]);
    ActionRows::Column d_log_stds;
    PRL_INDEPENDENT_ITERATIONS
    for (int r = 0; r < rows_; ++r) {
      const float z = (actions_[r * size + d] - heads_[r * size + d]) * inverse_std;
      const GaussianDerivative derivative = gaussian_derivative(z, inverse_std, d_log_probs[r], d_entropy);
      d_heads[r * size + d] = derivative.by_mean;
      d_log_stds[static_cast<std::size_t>(r)] = derivative.by_log_std;
    }
    if (log_std_terms == nullptr) {
      for (int r = 0; r < rows_; ++r) d_log_std[d] += d_log_stds[static_cast<std::size_t>(r)];
    } else {
      for (int r = 0; r < rows_; ++r) log_std_terms[r * size + d] = d_log_stds[static_cast<std::size_t>(r)];
    }
    entropy += log_std_[d] + kHalfLogTwoPiE;
  }
  entropies_.fill(entropy);
}

void PolicyRows::categorical_backward(const float* d_log_probs, float d_entropy, float* d_heads) {
  const int size = spec_.head_size;
  const ActionRows::Column& normalisers = distribution_.normalisers();
  entropies_.fill(0.0F);
  for (int k = 0; k < size; ++k) {
    PRL_INDEPENDENT_ITERATIONS
    for (int r = 0; r < rows_; ++r) {
      const auto n = static_cast<std::size_t>(r);
      const float log_prob = heads_[r * size + k] - normalisers[n];
      entropies_[n] -= entropy_term(log_prob);
    }
  }
  for (int k = 0; k < size; ++k) {
    PRL_INDEPENDENT_ITERATIONS
    for (int r = 0; r < rows_; ++r) {
      const auto n = static_cast<std::size_t>(r);
      const float log_prob = heads_[r * size + k] - normalisers[n];
      const bool chosen = static_cast<int>(actions_[r]) == k;
      d_heads[r * size + k] = categorical_derivative(log_prob, chosen, d_log_probs[r], d_entropy, entropies_[n]);
    }
  }
}

void PolicyRows::multi_categorical_backward(const float* d_log_probs, float d_entropy, float* d_heads) {
  const float* logits = heads_;
  const float* action = actions_;
  entropies_.fill(0.0F);
  for (std::size_t r = 0; r < static_cast<std::size_t>(rows_); ++r) {
    for (const int count : spec_.action_counts) {
      entropies_[r] +=
          prl::categorical_backward(logits, count, static_cast<int>(*action++), d_log_probs[r], d_entropy, d_heads);
      logits += count;
      d_heads += count;
    }
  }
}

}  // namespace prl
