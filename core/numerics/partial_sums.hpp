// The order in which an output of a network's head is summed up, the same on every processor and on a GPU:
//
//   y = b + (s_0 + ... + s_15),   s_i = sum over k = i, i + 16, i + 32, ... of x[k] w[k], one fused multiply-add a term;
//
// the sixteen sums are added in halves: s_i + s_{i+8}, then these with those 4, 2 and 1 further. One sum over all k would
// be a chain as long as the layer, in which every multiply-add waits for the one before.
#pragma once

#include <array>
#include <cstddef>

#include "core/numerics/float_math.hpp"
#include "core/numerics/host_device.hpp"
#include "core/numerics/loop_hints.hpp"

namespace prl {

inline constexpr int kPartialSums = 16;

// Starts with zeros.
using PartialSums = std::array<float, kPartialSums>;

PRL_HOST_DEVICE PRL_DEVICE_INLINE float add_in_halves(PartialSums sums) {
  PRL_DEVICE_UNROLL
  for (std::size_t half = kPartialSums / 2; half > 0; half /= 2) {
    PRL_DEVICE_UNROLL
    for (std::size_t i = 0; i < half; ++i) sums[i] += sums[i + half];
  }
  return sums[0];
}

}  // namespace prl
