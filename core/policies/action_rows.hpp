// Actions of many rows of a policy's head at a time: sampled, and their log-probabilities.
//
// Equations and sources are those of one row, core/policies/action_distribution.hpp, and so are each row's bits and random numbers.
// Loops run over rows, as many at a time as a register has lanes: for a small network, exponentials and random numbers of
// one row after the other cost as much as its layers.
#pragma once

#include <array>
#include <cstdint>
#include <span>

#include "core/numerics/random.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

class ActionRows {
 public:
  static constexpr int kMost = 64;
  using Column = std::array<float, kMost>;

  // `log_std` is [head_size], of a Gaussian policy, or null; with gSDE, whose policy samples by itself, [rows][head_size].
  // Both must outlive this.
  ActionRows(const NetworkSpec& spec, const float* log_std) : spec_(spec), log_std_(log_std) {}

  // log pi(action | head) of `rows` rows, at most kMost; `heads` is [rows][head_size], `actions` [rows][action_size].
  std::span<const float> log_probs(const float* heads, const float* actions, int rows);

  // Draws `actions` [rows][action_size] and their `log_probs` [rows] for any number of rows: that of row r with
  // Rng(seed, kAction, environments[r], step).
  void sample(const float* heads, std::uint64_t seed, std::uint64_t step, std::span<const std::uint32_t> environments,
              float* actions, float* log_probs);

  // ln sum_j exp(logit_j) of a categorical policy's rows, after log_probs().
  const Column& normalisers() const { return normalisers_; }

 private:
  void gaussian_log_probs(const float* heads, const float* actions, int rows);
  void normalise(const float* heads, int rows);
  // Of the actions taken, once the rows are normalised.
  void categorical_log_probs(const float* heads, const float* actions, int rows);
  void multi_categorical_log_probs(const float* heads, const float* actions, int rows);
  // For as many rows as a register has lanes, or fewer; `environments` has kLaneCount numbers.
  void sample_gaussians(const float* heads, int rows, std::uint64_t seed, std::uint64_t step,
                        const std::uint32_t* environments, float* actions) const;
  void sample_categories(const float* heads, int rows, std::uint64_t seed, std::uint64_t step,
                         const std::uint32_t* environments, float* actions) const;

  const NetworkSpec& spec_;
  const float* log_std_;
  Column log_probs_;
  Column normalisers_;
};

}  // namespace prl
