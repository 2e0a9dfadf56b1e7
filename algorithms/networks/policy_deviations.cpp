#include "algorithms/networks/policy_deviations.hpp"

#include <algorithm>

#include "core/numerics/matrix_product.hpp"
#include "core/numerics/transpose.hpp"

namespace prl {

PolicyDeviations::PolicyDeviations(const NetworkLayout& layout, int max_rows)
    : sde_(layout.spec.sde),
      features_(sde_ ? layout.spec.policy_features() : 0),
      actions_(layout.spec.head_size),
      offset_(layout.log_std_offset),
      deviations_(layout.spec, max_rows),
      derivatives_(sde_ ? area(max_rows, actions_) : layout.log_std_count),
      tangents_(sde_ ? area(max_rows, actions_) : 0),
      scratch_(sde_ ? layout.log_std_count : 0) {}

const float* PolicyDeviations::forward(const float* parameters, const float* features, int rows) {
  rows_ = rows;
  inputs_ = features;
  return sde_ ? deviations_.compute(parameters + offset_, features, rows) : parameters + offset_;
}

float* PolicyDeviations::cleared_derivatives() {
  std::fill_n(derivatives_.data(), derivatives_.size(), 0.0F);
  return derivatives_.data();
}

void PolicyDeviations::backward(std::span<float> gradient, float* d_features) {
  float* own = gradient.data() + offset_;
  if (!sde_) {
    std::copy_n(derivatives_.data(), derivatives_.size(), own);
    return;
  }
  for (std::size_t i = 0; i < area(rows_, actions_); ++i) derivatives_[i] /= deviations_.variances()[i];
  // The product is transposed, because there are more features than actions to fill the SIMD lanes with.
  multiply({.rows = actions_,
            .columns = features_,
            .depth = rows_,
            .a = derivatives_.data(),
            .a_row_stride = 1,
            .a_depth_stride = actions_,
            .b = deviations_.squared_features(),
            .b_stride = features_,
            .bias = nullptr,
            .c = scratch_.data(),
            .c_stride = features_});
  transpose(scratch_.data(), actions_, features_, own);
  for (std::size_t i = 0; i < scratch_.size(); ++i) own[i] *= deviations_.squared_sigmas()[i];
  if (d_features == nullptr) return;
  transpose(deviations_.squared_sigmas(), features_, actions_, scratch_.data());
  multiply_whole(rows_, actions_, features_, derivatives_.data(), scratch_.data(), d_features);
  for (std::size_t i = 0; i < area(rows_, features_); ++i) d_features[i] *= inputs_[i];
}

const float* PolicyDeviations::tangent(const float* direction) {
  if (!sde_) return direction + offset_;
  for (std::size_t i = 0; i < scratch_.size(); ++i)
    scratch_[i] = direction[offset_ + i] * deviations_.squared_sigmas()[i];
  multiply_whole(rows_, features_, actions_, deviations_.squared_features(), scratch_.data(), tangents_.data());
  for (std::size_t i = 0; i < area(rows_, actions_); ++i) tangents_[i] /= deviations_.variances()[i];
  return tangents_.data();
}

}  // namespace prl
