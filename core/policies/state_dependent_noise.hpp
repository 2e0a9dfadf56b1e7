// Generalised state-dependent exploration (gSDE): noise that is a fixed function of the state for several steps.
//
//   a = mu(s) + f(s) E,   E_lj ~ N(0, sigma_lj^2),   so   a_j ~ N(mu_j, sum_l f_l^2 sigma_lj^2 + 1e-6)
//
// f are the policy's last hidden activations. Source: Raffin, Kober, Stulp, "Smooth exploration for robotic reinforcement
// learning" (CoRL 2021). E is drawn at the start of every segment and then every sde_interval steps. Deviation: E is a
// function of the environment and the step at which it was drawn, so it needs no room in a checkpoint.
#pragma once

#include <vector>

#include "core/acting_policy.hpp"
#include "core/numerics/aligned_buffer.hpp"

namespace prl {

// The standard deviations of that distribution. `log_sigma` is [features][actions].
class StateDependentDeviations {
 public:
  StateDependentDeviations(const NetworkSpec& spec, int max_rows);

  // Returns the log standard deviations, [rows][actions]. They and the terms below are valid until the next call.
  const float* compute(const float* log_sigma, const float* features, int rows);

  const float* squared_features() const { return squared_features_.data(); }  // [rows][features]
  const float* squared_sigmas() const { return squared_sigmas_.data(); }      // [features][actions]
  const float* variances() const { return variances_.data(); }                // [rows][actions]

 private:
  int features_;
  int actions_;
  AlignedBuffer<float> squared_features_;
  AlignedBuffer<float> squared_sigmas_;
  AlignedBuffer<float> variances_;
  AlignedBuffer<float> log_stds_;
};

class StateDependentNoise {
 public:
  StateDependentNoise(const NetworkSpec& spec, std::uint64_t seed, int max_rows);

  // Adds f(s) E to `actions`, [rows][actions]. A row must be the same environment in every call.
  void add(const float* log_sigma, const float* features, const ObservationBatch& batch, float* actions);

 private:
  int features_;
  int actions_;
  int interval_;
  std::uint64_t seed_;
  std::uint64_t drawn_at_ = ~std::uint64_t{0};
  AlignedBuffer<float> matrices_;  // [rows][features][actions]
};

}  // namespace prl
