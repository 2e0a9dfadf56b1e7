// A Gaussian policy's log standard deviations s as a differentiable function of the parameters.
//
// Without gSDE, s is a parameter itself. With gSDE (core/policies/state_dependent_noise.hpp) and v = exp(2 s):
//
//   d s_j / d log sigma_lj = f_l^2 sigma_lj^2 / v_j,     d s_j / d f_l = f_l sigma_lj^2 / v_j
//
// Row r of s and of its derivatives begins at r * spec.log_std_stride().
#pragma once

#include <span>

#include "core/policies/state_dependent_noise.hpp"

namespace prl {

class PolicyDeviations {
 public:
  PolicyDeviations(const NetworkLayout& layout, int max_rows);

  // Returns s. Only gSDE reads `features`, which must then stay valid for the calls below.
  const float* forward(const float* parameters, const float* features, int rows);
  // Returns a buffer of zeros, to which a loss adds its derivatives by s.
  float* cleared_derivatives();
  // Writes the deviations' part of `gradient`. On-policy algorithms hold the features constant and omit `d_features`.
  void backward(std::span<float> gradient, float* d_features = nullptr);
  // The change of s along `direction`, a vector like the parameters, at constant features.
  const float* tangent(const float* direction);

 private:
  bool sde_;
  int features_;
  int actions_;
  std::size_t offset_;
  int rows_ = 0;
  const float* inputs_ = nullptr;
  StateDependentDeviations deviations_;
  AlignedBuffer<float> derivatives_;
  AlignedBuffer<float> tangents_;
  AlignedBuffer<float> scratch_;  // one float for each gSDE parameter
};

}  // namespace prl
