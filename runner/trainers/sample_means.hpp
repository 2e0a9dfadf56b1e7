// The mean observation of one learner's own samples, where synchronous learners average their normalisation statistics.
//
// The variance of all samples is at least the variance between the learners' own means. An average of the learners'
// variances can lie below that bound, which proves it to be too small.
#pragma once

#include <span>
#include <vector>

#include "core/policies/network_layout.hpp"

namespace prl {

class SampleMeans {
 public:
  explicit SampleMeans(const NetworkLayout& layout) : buffers_(layout.buffers), sums_(1 + observed_features(layout)) {}

  // These two enclose the learner's own updates. What they add to the statistics comes from its own samples.
  void before_learning(std::span<const float> parameters) { add(parameters, -1.0); }
  void after_learning(std::span<const float> parameters) { add(parameters, 1.0); }

  // All learners call this together, and `add_up` sums values over them. Returns whether a variance in `averaged`, the
  // average of their parameters, is clearly too small.
  template <typename Sum>
  bool averaged_too_narrowly(std::span<const float> averaged, int learners, const Sum& add_up) const {
    const std::size_t features = sums_.size() - 1;
    std::vector<double> moments(2 * features, 0.0);  // of the learners' means: the first ones, then the second ones
    for (std::size_t k = 0; k < features && sums_[0] > 0.0; ++k) {
      const double mean = sums_[1 + k] / sums_[0];
      moments[k] = mean / learners;
      moments[features + k] = mean * mean / learners;
    }
    add_up(std::span(moments));
    constexpr double kClearly = 0.8;
    constexpr double kNoiseOfMeans = 1e-10;  // the square of a mean's relative error
    for (std::size_t k = 0; k < features; ++k) {
      const double between_learners = moments[features + k] - moments[k] * moments[k];
      const auto variance = static_cast<double>(averaged[buffers_.variances_offset() + k]);
      if (variance < kClearly * between_learners - kNoiseOfMeans * moments[features + k]) return true;
    }
    return false;
  }

 private:
  // A last feature is the discounted return.
  static std::size_t observed_features(const NetworkLayout& layout) {
    const std::size_t features = layout.buffers.features;
    return layout.spec.normalise_rewards && features > 0 ? features - 1 : features;
  }

  void add(std::span<const float> parameters, double sign) {
    if (sums_.size() == 1) return;
    const double count = sign * static_cast<double>(parameters[buffers_.offset]);
    sums_[0] += count;
    for (std::size_t k = 1; k < sums_.size(); ++k) {
      sums_[k] += count * static_cast<double>(parameters[buffers_.offset + k]);
    }
  }

  BufferLayout buffers_;
  std::vector<double> sums_;  // the count, then each observed feature's sum
};

}  // namespace prl
