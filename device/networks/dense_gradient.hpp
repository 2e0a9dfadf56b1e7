// The backward pass of a dense layer for a block's rows, with inputs x and derivatives d by the outputs, [unit][row]:
//
//   dW[k][j] += sum over rows of x[k][row] d[j][row],   db[j] += sum over rows of d[j][row]
//   dx[k][row] = sum over j of d[j][row] W[k][j]
//
// An element of the gradient is always the same thread's.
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

// Sum over the block's rows of x y, or of y where x is null.
PRL_HOST_DEVICE PRL_DEVICE_INLINE float sum_over_rows(const float* x, const float* y) {
  Quad sums{};
  PRL_DEVICE_UNROLL_8
  for (std::int32_t row = 0; row < kBlockRows; row += 4) {
    Quad of_x{1.0F, 1.0F, 1.0F, 1.0F};
    Quad of_y;
    if (x != nullptr) load_quad(x + row, of_x.data());
    load_quad(y + row, of_y.data());
    PRL_DEVICE_UNROLL
    for (std::size_t i = 0; i < sums.size(); ++i) sums[i] = multiply_add(of_x[i], of_y[i], sums[i]);
  }
  return (sums[0] + sums[1]) + (sums[2] + sums[3]);
}

// gradient[j] of output j, by the last `count` threads, which have the fewest weights.
PRL_HOST_DEVICE PRL_DEVICE_INLINE void add_bias_gradient(std::int32_t thread, std::int32_t count,
                                                         const float* d_outputs, float* gradient) {
  const std::int32_t j = thread - (kRolloutThreads - count);
  if (j >= 0) gradient[j] += sum_over_rows(nullptr, d_outputs + j * kUnitFloats);
}

// Of a layer with few inputs or few outputs, an element after the other; `gradient` is the flat buffer.
template <std::int32_t kInputs, std::int32_t kOutputs>
PRL_HOST_DEVICE PRL_DEVICE_INLINE void add_thin_gradient(std::int32_t thread, const DenseLayer& layer,
                                                         const float* inputs, const float* d_outputs, float* gradient) {
  float* const of_weights = gradient + layer.weight_offset;
  for (std::int32_t e = thread; e < kInputs * kOutputs; e += kRolloutThreads) {
    of_weights[e] += sum_over_rows(inputs + e / kOutputs * kUnitFloats, d_outputs + e % kOutputs * kUnitFloats);
  }
  add_bias_gradient(thread, kOutputs, d_outputs, gradient + layer.bias_offset);
}

// Of a layer of 64 by 64: a thread has every eighth input, and 4 outputs.
PRL_HOST_DEVICE PRL_DEVICE_INLINE void add_square_gradient(std::int32_t thread, const DenseLayer& layer,
                                                           const float* inputs, const float* d_outputs,
                                                           float* gradient) {
  constexpr std::size_t kInputs = 8;
  const float* const x = inputs + row_group(thread) * kUnitFloats;
  const float* const d = d_outputs + first_unit(thread) * kUnitFloats;
  float* const own = gradient + layer.weight_offset + row_group(thread) * kRolloutWidth + first_unit(thread);
  std::array<Quad, kInputs> sums;
  PRL_DEVICE_UNROLL
  for (std::size_t k = 0; k < kInputs; ++k) load_quad(own + k * kInputs * kRolloutWidth, sums[k].data());
  PRL_DEVICE_ROLLED
  for (std::size_t row = 0; row < kBlockRows; row += 4) {
    std::array<Quad, 4> of_d;
    PRL_DEVICE_UNROLL
    for (std::size_t j = 0; j < of_d.size(); ++j) load_quad(d + j * kUnitFloats + row, of_d[j].data());
    PRL_DEVICE_UNROLL
    for (std::size_t k = 0; k < kInputs; ++k) {
      Quad of_x;
      load_quad(x + k * kInputs * kUnitFloats + row, of_x.data());
      PRL_DEVICE_UNROLL
      for (std::size_t i = 0; i < of_x.size(); ++i) {
        PRL_DEVICE_UNROLL
        for (std::size_t j = 0; j < of_d.size(); ++j) sums[k][j] = multiply_add(of_x[i], of_d[j][i], sums[k][j]);
      }
    }
  }
  PRL_DEVICE_UNROLL
  for (std::size_t k = 0; k < kInputs; ++k) store_quad(sums[k].data(), own + k * kInputs * kRolloutWidth);
  add_bias_gradient(thread, kRolloutWidth, d_outputs, gradient + layer.bias_offset);
}

// Adds a thread's tile of dx, of a head.
template <std::int32_t kOutputs>
PRL_HOST_DEVICE PRL_DEVICE_INLINE void add_head_derivative(std::int32_t thread, const float* weights,
                                                           const float* d_outputs, DenseTile& tile) {
  const float* const own = weights + first_unit(thread) * kOutputs;
  PRL_DEVICE_UNROLL
  for (std::int32_t j = 0; j < kOutputs; ++j) {
    const Quad column{own[j], own[kOutputs + j], own[2 * kOutputs + j], own[3 * kOutputs + j]};
    add_outer_product(load_rows(d_outputs, j, thread), column, tile);
  }
}

// A thread's tile of dx, of a layer of 64 by 64.
PRL_HOST_DEVICE PRL_DEVICE_INLINE DenseTile square_derivative(std::int32_t thread, const float* weights,
                                                              const float* d_outputs) {
  const float* const own = weights + first_unit(thread) * kRolloutWidth;
  DenseTile tile{};
  PRL_DEVICE_ROLLED
  for (std::int32_t first = 0; first < kRolloutWidth; first += 4) {
    std::array<Quad, 4> w;
    PRL_DEVICE_UNROLL
    for (std::size_t k = 0; k < w.size(); ++k) load_quad(own + k * kRolloutWidth + first, w[k].data());
    PRL_DEVICE_UNROLL
    for (std::size_t j = 0; j < w.size(); ++j) {
      const TileRows rows = load_rows(d_outputs, first + static_cast<std::int32_t>(j), thread);
      add_outer_product(rows, {w[0][j], w[1][j], w[2][j], w[3][j]}, tile);
    }
  }
  return tile;
}

// Replaces a thread's tile of the activations y in `layer` by the derivative by their arguments, from that by y.
PRL_HOST_DEVICE PRL_DEVICE_INLINE void store_delta(Activation activation, std::int32_t thread, DenseTile& tile,
                                                   float* layer) {
  PRL_DEVICE_UNROLL
  for (std::size_t j = 0; j < tile.size(); ++j) {
    const TileRows y = load_rows(layer, first_unit(thread) + static_cast<std::int32_t>(j), thread);
    PRL_DEVICE_UNROLL
    for (std::size_t i = 0; i < y.size(); ++i) {
      tile[j][i] *= activation == Activation::kTanh ? 1.0F - y[i] * y[i] : (y[i] > 0.0F ? 1.0F : 0.0F);
    }
  }
  store_tile(tile, thread, layer);
}

}  // namespace prl
