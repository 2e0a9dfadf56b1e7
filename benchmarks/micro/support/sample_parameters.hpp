// Small parameters that differ from member to member.
#pragma once

#include <cstddef>

#include "core/numerics/aligned_buffer.hpp"

namespace prl {

inline AlignedBuffer<float> sample_parameters(std::size_t floats, int member) {
  AlignedBuffer<float> parameters(floats);
  for (std::size_t i = 0; i < floats; ++i) parameters[i] = 1e-3F * static_cast<float>((i + member) % 17);
  return parameters;
}

}  // namespace prl
