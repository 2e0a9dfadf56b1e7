// An observation that is an image. Its pixels stay bytes from the environment to the network's first layer.
//
// core/rollouts/observation_fields.hpp says where in an observation the pixels lie.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <numeric>
#include <vector>

#include "core/numerics/aligned_buffer.hpp"

namespace prl {

struct ImageShape {
  std::vector<int> shape = {};  // as the environment gives it; empty if the observation is no image
  bool channels_last = false;   // describes `shape`; stored rows are always channels-first
  int stack = 1;                // consecutive frames in an observation, as far as the environment says
  bool nested = false;          // the image is an entry of a Dict or a Tuple

  explicit operator bool() const { return !shape.empty(); }
  int height() const { return shape[shape.size() - (channels_last ? 3 : 2)]; }
  int width() const { return shape[shape.size() - (channels_last ? 2 : 1)]; }
  // The number of channels of all stacked frames together.
  int channels() const { return static_cast<int>(bytes() / area(height(), width())); }
  std::size_t bytes() const { return std::accumulate(shape.begin(), shape.end(), std::size_t{1}, std::multiplies<>()); }
  // The image's size in four-byte words, rounded up.
  int words() const { return shape.empty() ? 0 : static_cast<int>((bytes() + 3) / sizeof(float)); }
  bool same_pixels(const ImageShape& other) const {
    return shape == other.shape && channels_last == other.channels_last && nested == other.nested;
  }
};

}  // namespace prl
