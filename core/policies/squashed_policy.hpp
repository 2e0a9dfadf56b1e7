// The squashed Gaussian policy of SAC.
//
//   u ~ N(mu(s), sigma(s)^2),   a = tanh(u), scaled from [-1, 1] to the action's bounds
//   log pi(a) = log N(u) - sum_j log(1 - tanh(u_j)^2)
//
// Source: Haarnoja et al., "Soft actor-critic algorithms and applications" (2018), appendix C. As in Stable-Baselines3, log
// sigma is clipped to [-20, 2], and with gSDE the mean to [-2, 2]. Densities are those of actions in [-1, 1].
#pragma once

#include <algorithm>
#include <cmath>

#include "core/acting_policy.hpp"
#include "core/policies/policy_kernel.hpp"
#include "core/policies/state_dependent_noise.hpp"

namespace prl {

inline float clipped_log_std(float log_std) { return std::clamp(log_std, -20.0F, 2.0F); }
inline float clipped_sde_mean(float mean) { return std::clamp(mean, -2.0F, 2.0F); }

// log(1 - tanh(u)^2), in a form that stays exact where tanh(u) rounds to 1.
inline float log_tanh_slope(float u) {
  constexpr float kLogTwo = 0.693147180559945309F;
  return 2.0F * (kLogTwo - std::abs(u) - fast_log(1.0F + fast_exp(-2.0F * std::abs(u))));
}

// This policy has no values, and SAC needs no log-probabilities, so both are written as 0.
class SquashedPolicy final : public ActingPolicy {
 public:
  SquashedPolicy(const NetworkLayout& layout, std::uint64_t seed, int max_rows, const ExplorationSetting& exploration);

  void act(const float* parameters, const ObservationBatch& batch, const Decisions& out) override;
  void values(const float* parameters, const float* observations, int rows, bool action_values, float* values) override;
  void evaluate(const float* parameters, const ObservationBatch& batch, EvaluationAction mode, float* actions) override;

 private:
  const NetworkSpec& spec() const { return kernel_.layout().spec; }
  // Writes mu and returns the features.
  const float* write_means(const float* parameters, const ObservationBatch& batch, float* means);
  void add_independent_noise(const float* parameters, const float* features, const ObservationBatch& batch,
                             RandomPurpose purpose, float* actions);
  void squash(int rows, float* actions) const;

  std::uint64_t seed_;
  ExplorationSetting exploration_;
  PolicyKernel kernel_;
  AlignedBuffer<float> heads_;
  StateDependentDeviations deviations_;
  StateDependentNoise noise_;
};

}  // namespace prl
