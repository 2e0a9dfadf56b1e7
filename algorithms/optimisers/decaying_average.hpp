// The averages of gradients that optimisers keep: a <- decay a + added.
//
// A parameter that gets no gradient any more, like those of a rectified unit that has died, has averages that halve every
// few updates. Before they leave the range of normal numbers, beyond which processors compute a hundred times as slowly,
// they are taken as 0: whatever is added to them by then is far below their steps' epsilon.
#pragma once

#include <cmath>

#include "core/numerics/float_math.hpp"
#include "core/numerics/host_device.hpp"

namespace prl {

PRL_HOST_DEVICE inline float decaying_average(float decay, float average, float added) {
  constexpr float kNothing = 1e-30F;
  const float next = multiply_add(decay, average, added);
  return std::abs(next) < kNothing ? 0.0F : next;
}

}  // namespace prl
