// What a tile of 128 rows adds to the gradient of a dense layer, by the threads of a block, inputs x and derivatives d by the
// outputs, [unit][row]:
//
//   dW[k][j] += sum over rows of x[k][row] d[j][row],   db[j] += sum over rows of d[j][row]
//
// An element is always the same thread's. Threads sum over the rows each beginning at another one, so that the words that a
// warp reads together lie in different banks of the memory.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "core/numerics/float_math.hpp"
#include "core/numerics/host_device.hpp"
#include "core/numerics/loop_hints.hpp"
#include "core/policies/network_layout.hpp"
#include "device/networks/dense_tile.hpp"
#include "device/rollouts/rollout_network.hpp"

namespace prl {

inline constexpr std::size_t kGradientRows = kRolloutThreads;

// Sum over the tile's rows of x y, or of y where x is null.
PRL_HOST_DEVICE inline float sum_over_rows(std::int32_t thread, const float* x, const float* y) {
  float sum = 0.0F;
  for (std::size_t n = 0; n < kGradientRows; ++n) {
    const std::size_t row = (n + static_cast<std::size_t>(thread)) % kGradientRows;
    sum = x == nullptr ? sum + y[row] : multiply_add(x[row], y[row], sum);
  }
  return sum;
}

// The first `count` threads: gradient[j] of output j.
PRL_HOST_DEVICE PRL_DEVICE_INLINE void add_bias_gradient(std::int32_t thread, std::int32_t count,
                                                         const float* d_outputs, float* gradient) {
  if (thread >= count) return;
  const auto j = static_cast<std::size_t>(thread);
  gradient[j] += sum_over_rows(thread, nullptr, d_outputs + j * kGradientRows);
}

// Of any layer, an element after the other; `gradient` is the flat buffer.
PRL_HOST_DEVICE PRL_DEVICE_INLINE void add_layer_gradient(std::int32_t thread, const DenseLayer& layer,
                                                          const float* inputs, const float* d_outputs,
                                                          float* gradient) {
  const auto outputs = static_cast<std::size_t>(layer.outputs);
  for (auto e = static_cast<std::size_t>(thread); e < static_cast<std::size_t>(layer.inputs) * outputs;
       e += kGradientRows) {
    const std::size_t k = e / outputs;
    const std::size_t j = e % outputs;
    gradient[layer.weight_offset + e] +=
        sum_over_rows(thread, inputs + k * kGradientRows, d_outputs + j * kGradientRows);
  }
  add_bias_gradient(thread, layer.outputs, d_outputs, gradient + layer.bias_offset);
}

// Of a layer of 64 by 64: a thread has 8 inputs by 4 outputs.
PRL_HOST_DEVICE PRL_DEVICE_INLINE void add_square_gradient(std::int32_t thread, const DenseLayer& layer,
                                                           const float* inputs, const float* d_outputs,
                                                           float* gradient) {
  constexpr std::size_t kInputs = 8;
  constexpr std::size_t kOutputs = 4;
  const std::size_t k0 = static_cast<std::size_t>(thread) / 16 * kInputs;
  const std::size_t j0 = static_cast<std::size_t>(thread) % 16 * kOutputs;
  std::array<std::array<float, kOutputs>, kInputs> sums{};
  for (std::size_t n = 0; n < kGradientRows; ++n) {
    const std::size_t row = (n + static_cast<std::size_t>(thread)) % kGradientRows;
    std::array<float, kOutputs> d;
    PRL_DEVICE_UNROLL
    for (std::size_t j = 0; j < kOutputs; ++j) d[j] = d_outputs[(j0 + j) * kGradientRows + row];
    PRL_DEVICE_UNROLL
    for (std::size_t k = 0; k < kInputs; ++k) {
      const float x = inputs[(k0 + k) * kGradientRows + row];
      PRL_DEVICE_UNROLL
      for (std::size_t j = 0; j < kOutputs; ++j) sums[k][j] = multiply_add(x, d[j], sums[k][j]);
    }
  }
  PRL_DEVICE_UNROLL
  for (std::size_t k = 0; k < kInputs; ++k) {
    PRL_DEVICE_UNROLL
    for (std::size_t j = 0; j < kOutputs; ++j) {
      gradient[layer.weight_offset + (k0 + k) * kRolloutWidth + j0 + j] += sums[k][j];
    }
  }
  add_bias_gradient(thread, kRolloutWidth, d_outputs, gradient + layer.bias_offset);
}

// `to` [output][input], of a layer of 64 by 64.
PRL_HOST_DEVICE PRL_DEVICE_INLINE void transpose_weights(std::int32_t thread, const DenseLayer& layer,
                                                         const float* parameters, float* to) {
  constexpr std::size_t kWidth = kRolloutWidth;
  PRL_DEVICE_ROLLED
  for (auto e = static_cast<std::size_t>(thread); e < kWidth * kWidth; e += kGradientRows) {
    to[e] = parameters[layer.weight_offset + e % kWidth * kWidth + e / kWidth];
  }
}

}  // namespace prl
