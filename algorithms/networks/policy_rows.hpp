// The policy's derivatives by the heads of many rows.
//
// Equations and sources are those of one row, algorithms/networks/policy_derivative.hpp, and so are each row's bits. Loops run over
// rows, as in core/policies/action_rows.hpp, which has the log-probabilities.
#pragma once

#include <span>

#include "core/policies/action_rows.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

class PolicyRows {
 public:
  static constexpr int kMost = ActionRows::kMost;

  // `log_std` is [head_size], of a Gaussian policy, or null; with gSDE it and its derivative are [rows][head_size]. Both
  // must outlive this.
  PolicyRows(const NetworkSpec& spec, const float* log_std)
      : spec_(spec), log_std_(log_std), distribution_(spec, log_std) {}

  // log pi(action | head) of `rows` rows, at most kMost. `heads` is [rows][head_size] and `actions` [rows][action_size];
  // both are read again by backward().
  std::span<const float> log_probs(const float* heads, const float* actions, int rows);

  // Of the same rows, for a loss with derivatives `d_log_probs` [rows] by log pi and `d_entropy` by the entropy of each:
  // writes those by the heads to `d_heads` [rows][head_size] and adds those by the log standard deviations to
  // `d_log_std`. Returns the rows' entropies. Given `log_std_terms` [rows][head_size], a policy without gSDE writes each
  // row's derivatives there instead of adding them up.
  std::span<const float> backward(const float* d_log_probs, float d_entropy, float* d_heads, float* d_log_std,
                                  float* log_std_terms = nullptr);

 private:
  void gaussian_backward(const float* d_log_probs, float d_entropy, float* d_heads, float* d_log_std,
                         float* log_std_terms);
  void categorical_backward(const float* d_log_probs, float d_entropy, float* d_heads);
  void multi_categorical_backward(const float* d_log_probs, float d_entropy, float* d_heads);

  const NetworkSpec& spec_;
  const float* log_std_;
  ActionRows distribution_;
  const float* heads_ = nullptr;
  const float* actions_ = nullptr;
  int rows_ = 0;
  ActionRows::Column entropies_;
};

}  // namespace prl
