// What a tile of 128 rows adds to the gradient of a dense layer, by the threads of a block, inputs x and derivatives d by the
// outputs, [unit][row]:
//
//   dW[k][j] += sum over rows of x[k][row] d[j][row],   db[j] += sum over rows of d[j][row]
//
// An element is always the same thread's. A thread reads four rows at a time, and neighbouring threads take those in
// different orders, so that what they read together lies in different banks of the memory.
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

using RowQuad = std::array<float, 4>;

// The first of the four rows that a thread takes in its n-th turn.
PRL_HOST_DEVICE inline std::size_t first_of_quad(std::int32_t thread, std::size_t n) {
  return 4 * (n ^ (static_cast<std::size_t>(thread) % 8));
}

// Sum over the tile's rows of x y, or of y where x is null.
PRL_HOST_DEVICE inline float sum_over_rows(std::int32_t thread, const float* x, const float* y) {
  RowQuad sums{};
  PRL_DEVICE_ROLLED
  for (std::size_t n = 0; n < kGradientRows / 4; ++n) {
    RowQuad of_x{1.0F, 1.0F, 1.0F, 1.0F};
    RowQuad of_y;
    if (x != nullptr) load_quad(x + first_of_quad(thread, n), of_x.data());
    load_quad(y + first_of_quad(thread, n), of_y.data());
    PRL_DEVICE_UNROLL
    for (std::size_t i = 0; i < sums.size(); ++i) sums[i] = multiply_add(of_x[i], of_y[i], sums[i]);
  }
  return (sums[0] + sums[1]) + (sums[2] + sums[3]);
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
  PRL_DEVICE_ROLLED
  for (std::size_t n = 0; n < kGradientRows / 4; ++n) {
    const std::size_t row = first_of_quad(thread, n);
    std::array<RowQuad, kOutputs> d;
    PRL_DEVICE_UNROLL
    for (std::size_t j = 0; j < kOutputs; ++j) load_quad(d_outputs + (j0 + j) * kGradientRows + row, d[j].data());
    PRL_DEVICE_UNROLL
    for (std::size_t k = 0; k < kInputs; ++k) {
      RowQuad x;
      load_quad(inputs + (k0 + k) * kGradientRows + row, x.data());
      PRL_DEVICE_UNROLL
      for (std::size_t i = 0; i < x.size(); ++i) {
        PRL_DEVICE_UNROLL
        for (std::size_t j = 0; j < kOutputs; ++j) sums[k][j] = multiply_add(x[i], d[j][i], sums[k][j]);
      }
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
