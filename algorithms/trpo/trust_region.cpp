#include "algorithms/trpo/trust_region.hpp"

#include <algorithm>
#include <cmath>

#include "algorithms/networks/policy_rows.hpp"

namespace prl {

TrustRegion::TrustRegion(const NetworkLayout& layout, const SampleColumns& samples, int rows, int total_rows)
    : spec_(layout.spec),
      counts_(spec_.action_kind == ActionKind::kDiscrete ? std::vector{spec_.head_size} : spec_.action_counts),
      samples_(samples),
      inputs_(samples.observations.data()),
      mask_(layout.fields.sample_mask),
      masked_heads_(area(rows, mask_.size())),
      rows_(rows),
      weight_(1.0F / static_cast<float>(total_rows)),
      network_(make_mlp_passes(layout, {layout.stacks.front(), layout.policy_head}, rows)),
      deviations_(layout, rows),
      first_heads_(area(rows, spec_.head_size)),
      first_log_stds_(spec_.sde ? first_heads_.size() : layout.log_std_count),
      first_ratios_(area(rows, 1)),
      metric_(first_heads_.size()),
      d_heads_(first_heads_.size()) {}

void TrustRegion::forward(const float* parameters) {
  heads_ = network_->forward(parameters, inputs_, rows_);
  if (spec_.masked) {
    std::copy_n(heads_, masked_heads_.size(), masked_heads_.data());
    mask_heads(mask_, samples_.observations.data(), rows_, masked_heads_.data());
    heads_ = masked_heads_.data();
  }
  log_stds_ = deviations_.forward(parameters, network_->features(), rows_);
}

double TrustRegion::gradient(const float* parameters, std::span<float> result) {
  forward(parameters);
  std::copy_n(heads_, first_heads_.size(), first_heads_.data());
  std::copy_n(log_stds_, first_log_stds_.size(), first_log_stds_.data());
  float* d_log_stds = deviations_.cleared_derivatives();
  double entropy = 0.0;
  for (int first = 0; first < rows_; first += PolicyRows::kMost) {
    const std::size_t at = area(first, spec_.head_size);
    PolicyRows policy(spec_, log_stds_ + area(first, spec_.log_std_stride()));
    ActionRows::Column d_log_probs{};
    std::size_t r = 0;
    for (const float log_prob :
         policy.log_probs(heads_ + at, samples_.actions.data() + area(first, spec_.action_size()),
                          std::min(PolicyRows::kMost, rows_ - first))) {
      const std::size_t row = area(first, 1) + r;
      first_ratios_[row] = fast_exp(log_prob - samples_.log_probs[row]);
      d_log_probs[r++] = samples_.advantages[row] * first_ratios_[row] * weight_;
    }
    for (const float each : policy.backward(d_log_probs.data(), 0.0F, d_heads_.data() + at,
                                            d_log_stds + area(first, spec_.log_std_stride()))) {
      entropy += static_cast<double>(each * weight_);
    }
  }
  deviations_.backward(result);
  network_->backward(parameters, d_heads_.data(), result);
  std::size_t n = 0;
  for (int row = 0; row < rows_; ++row) {
    for (const int count : counts_) {
      const float normaliser = log_sum_exp(heads_ + n, count);
      for (int k = 0; k < count; ++k, ++n)
        metric_[n] = heads_[n] == kMaskedLogit ? 0.0F : fast_exp(heads_[n] - normaliser);
    }
    const float* log_std = log_stds_ + area(row, spec_.log_std_stride());
    for (int j = 0; counts_.empty() && j < spec_.head_size; ++j) metric_[n++] = fast_exp(-2.0F * log_std[j]);
  }
  return entropy;
}

void TrustRegion::fisher_product(const float* parameters, const float* v, std::span<float> result) {
  network_->tangent(parameters, v, d_heads_.data());
  std::size_t begin = 0;
  for (int row = 0; row < rows_; ++row) {
    for (const int count : counts_) {
      const std::size_t end = begin + area(count, 1);
      float mean = 0.0F;
      for (std::size_t n = begin; n < end; ++n) mean += metric_[n] * d_heads_[n];
      for (; begin < end; ++begin) d_heads_[begin] -= mean;
    }
  }
  for (std::size_t n = 0; n < d_heads_.size(); ++n) d_heads_[n] *= metric_[n] * weight_;
  const float* change = deviations_.tangent(v);
  float* d_log_stds = deviations_.cleared_derivatives();
  const float factor = 2.0F * weight_ * (spec_.sde ? 1.0F : static_cast<float>(rows_));
  for (std::size_t n = 0; n < first_log_stds_.size(); ++n) d_log_stds[n] = factor * change[n];
  deviations_.backward(result);
  network_->backward(parameters, d_heads_.data(), result);
}

// The KL divergence is summed in double precision, because it is a small difference of large terms.
double TrustRegion::divergence_of(int row) const {
  const float* before = first_heads_.data() + area(row, spec_.head_size);
  const float* now = heads_ + area(row, spec_.head_size);
  double sum = 0.0;
  for (const int count : counts_) {
    const auto normaliser_before = static_cast<double>(log_sum_exp(before, count));
    const auto normaliser_now = static_cast<double>(log_sum_exp(now, count));
    for (int k = 0; k < count; ++k, ++before, ++now) {
      if (*before == kMaskedLogit) continue;
      const double log_p = static_cast<double>(*before) - normaliser_before;
      sum += std::exp(log_p) * (log_p - static_cast<double>(*now) + normaliser_now);
    }
  }
  for (int j = 0; counts_.empty() && j < spec_.head_size; ++j) {
    const std::size_t n = area(row, spec_.log_std_stride()) + area(j, 1);
    const auto growth = static_cast<double>(log_stds_[n] - first_log_stds_[n]);
    const auto z = static_cast<double>((now[j] - before[j]) * fast_exp(-log_stds_[n]));
    sum += growth + 0.5 * (std::expm1(-2.0 * growth) + z * z);
  }
  return sum;
}

TrustRegion::Trial TrustRegion::trial(const float* parameters) {
  forward(parameters);
  Trial result;
  for (int first = 0; first < rows_; first += ActionRows::kMost) {
    ActionRows policy(spec_, log_stds_ + area(first, spec_.log_std_stride()));
    int row = first;
    for (const float log_prob : policy.log_probs(heads_ + area(first, spec_.head_size),
                                                 samples_.actions.data() + area(first, spec_.action_size()),
                                                 std::min(ActionRows::kMost, rows_ - first))) {
      const std::size_t n = area(row, 1);
      const float ratio = fast_exp(log_prob - samples_.log_probs[n]);
      result.improvement += static_cast<double>(samples_.advantages[n] * (ratio - first_ratios_[n]) * weight_);
      result.divergence += divergence_of(row++) * static_cast<double>(weight_);
    }
  }
  return result;
}

}  // namespace prl
