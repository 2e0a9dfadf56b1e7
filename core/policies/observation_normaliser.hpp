// The input layer of a network that normalises its observations.
//
//   x' = clip((x - mean) / sqrt(variance + 1e-8), -10, 10)
//
// Source: Huang et al., "The 37 implementation details of proximal policy optimization" (2022), on continuous control.
// Mean and variance are buffers in the flat parameters (core/policies/network_layout.hpp), so they travel and are saved with the
// weights. Rollouts and replays hold raw observations. algorithms/normalisation/ updates the statistics.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>

#include "core/numerics/aligned_buffer.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

inline constexpr float kNormalisedBound = 10.0F;

// Averaging the parameters of several learners may round a variance of 0 to just below it.
inline float inverse_deviation(float variance) { return 1.0F / std::sqrt(std::max(variance, 0.0F) + 1e-8F); }

class ObservationNormaliser {
 public:
  ObservationNormaliser(const NetworkLayout& layout, int max_rows)
      : buffers_(layout.buffers),
        scales_(layout.spec.normalise_observations ? area(1, layout.spec.observation_size) : 0),
        rows_(static_cast<std::size_t>(max_rows) * scales_.size()) {}

  // The network's inputs for `observations` [rows][observation_size], valid until the next call. They are the observations
  // themselves if the network does not normalise.
  const float* apply(const float* parameters, const float* observations, int rows) {
    const std::size_t size = scales_.size();
    if (size == 0) return observations;
    const float* means = parameters + buffers_.means_offset();
    const float* variances = parameters + buffers_.variances_offset();
    std::transform(variances, variances + size, scales_.data(), inverse_deviation);
    float* to = rows_.data();
    for (int row = 0; row < rows; ++row, to += size, observations += size) {
      for (std::size_t k = 0; k < size; ++k) {
        to[k] = std::min(std::max((observations[k] - means[k]) * scales_[k], -kNormalisedBound), kNormalisedBound);
      }
    }
    return rows_.data();
  }

 private:
  BufferLayout buffers_;
  AlignedBuffer<float> scales_;
  AlignedBuffer<float> rows_;
};

}  // namespace prl
