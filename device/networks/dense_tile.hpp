// A hidden layer for the 64 rows of a block, in its shared memory:
//
//   y[j][row] = b[j] + sum over k of x[k][row] W[k][j],   k ascending, one fused multiply-add a term,
//
// which is core/numerics/matrix_product.hpp's chain, so outputs have the bits of the processor's policy. Each of 128
// threads computes 4 units of 8 rows in registers: 32 multiply-adds for 12 words, read as three quads.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "core/numerics/float_math.hpp"
#include "core/numerics/host_device.hpp"
#include "core/numerics/loop_hints.hpp"
#include "core/policies/network_layout.hpp"
#include "device/platform/device_limits.hpp"
#include "device/rollouts/rollout_network.hpp"

// Unrolled eight times: the loads of a long loop then start well before their use, and its code stays small.
#if defined(__CUDA_ARCH__)
#define PRL_DEVICE_UNROLL_8 _Pragma("unroll 8")
#else
#define PRL_DEVICE_UNROLL_8
#endif

namespace prl {

inline constexpr std::int32_t kRolloutThreads = 128;  // of a block
inline constexpr std::int32_t kBlockRows = 64;        // its environments, or its samples at a time
// Activations lie as [unit][row]. A unit has a quad more than its rows, so that eight units lie in different banks.
inline constexpr std::int32_t kUnitFloats = kBlockRows + 4;
inline constexpr std::int32_t kLayerFloats = kRolloutWidth * kUnitFloats;

using Quad = std::array<float, 4>;
using TileRows = std::array<float, 8>;
using DenseTile = std::array<TileRows, 4>;  // [unit][row]

// Neighbouring threads share their rows, and every second one its units: a warp then reads its quads in two cycles
// instead of four, and writes them without a bank conflict.
PRL_HOST_DEVICE constexpr std::int32_t row_group(std::int32_t thread) { return thread / 2 % 8; }
PRL_HOST_DEVICE constexpr std::int32_t first_unit(std::int32_t thread) { return (thread / 16 * 2 + thread % 2) * 4; }

// Four floats at a multiple of 16 bytes, in one access on the device.
PRL_HOST_DEVICE inline void load_quad(const float* from, float* to) {
#if defined(__CUDA_ARCH__)
  const float4 quad = *reinterpret_cast<const float4*>(from);
  to[0] = quad.x;
  to[1] = quad.y;
  to[2] = quad.z;
  to[3] = quad.w;
#else
  require_quad_alignment(from);
  for (int n = 0; n < 4; ++n) to[n] = from[n];
#endif
}
PRL_HOST_DEVICE inline void store_quad(const float* from, float* to) {
#if defined(__CUDA_ARCH__)
  *reinterpret_cast<float4*>(to) = make_float4(from[0], from[1], from[2], from[3]);
#else
  require_quad_alignment(to);
  for (int n = 0; n < 4; ++n) to[n] = from[n];
#endif
}

// A thread's rows of a unit are a quad in each half of the block's rows.
PRL_HOST_DEVICE PRL_DEVICE_INLINE TileRows load_rows(const float* layer, std::int32_t unit, std::int32_t thread) {
  const std::int32_t at = unit * kUnitFloats + row_group(thread) * 4;
  TileRows rows;
  load_quad(layer + at, rows.data());
  load_quad(layer + at + kBlockRows / 2, rows.data() + 4);
  return rows;
}
PRL_HOST_DEVICE PRL_DEVICE_INLINE void store_tile(const DenseTile& tile, std::int32_t thread, float* layer) {
  std::int32_t at = first_unit(thread) * kUnitFloats + row_group(thread) * 4;
  PRL_DEVICE_UNROLL
  for (const TileRows& rows : tile) {
    store_quad(rows.data(), layer + at);
    store_quad(rows.data() + 4, layer + at + kBlockRows / 2);
    at += kUnitFloats;
  }
}

// tile[unit][row] += rows[row] weights[unit]
PRL_HOST_DEVICE PRL_DEVICE_INLINE void add_outer_product(const TileRows& rows, const Quad& weights, DenseTile& tile) {
  PRL_DEVICE_UNROLL
  for (std::size_t j = 0; j < weights.size(); ++j) {
    PRL_DEVICE_UNROLL
    for (std::size_t i = 0; i < rows.size(); ++i) tile[j][i] = multiply_add(rows[i], weights[j], tile[j][i]);
  }
}

template <std::int32_t kInputs>
PRL_HOST_DEVICE PRL_DEVICE_INLINE DenseTile multiply_tile(const DenseLayer& layer, const float* parameters,
                                                          const float* inputs, std::int32_t thread) {
  const float* weights = parameters + layer.weight_offset + first_unit(thread);
  Quad quad;
  load_quad(parameters + layer.bias_offset + first_unit(thread), quad.data());
  DenseTile tile;
  PRL_DEVICE_UNROLL
  for (std::size_t j = 0; j < quad.size(); ++j) tile[j].fill(quad[j]);
  PRL_DEVICE_UNROLL_8
  for (std::int32_t k = 0; k < kInputs; ++k) {
    load_quad(weights + k * kRolloutWidth, quad.data());
    add_outer_product(load_rows(inputs, k, thread), quad, tile);
  }
  return tile;
}

PRL_HOST_DEVICE PRL_DEVICE_INLINE void activate(Activation activation, DenseTile& tile) {
  const auto apply = [&](const auto& function) {
    PRL_DEVICE_UNROLL
    for (TileRows& rows : tile) {
      PRL_DEVICE_UNROLL
      for (float& x : rows) x = function(x);
    }
  };
  if (activation == Activation::kTanh) return apply([](float x) { return fast_tanh(x); });
  apply([](float x) { return x > 0.0F ? x : 0.0F; });
}

// A thread's tile of the activations of hidden layer `l` of a stack, whose first layer has kObservations inputs.
// `parameters`: the flat buffer.
template <std::int32_t kObservations>
PRL_HOST_DEVICE PRL_DEVICE_INLINE DenseTile hidden_tile(const RolloutNetwork& network, std::size_t stack,
                                                        std::int32_t l, const float* parameters, const float* inputs,
                                                        std::int32_t thread) {
  const DenseLayer& layer = network.stacks[stack][static_cast<std::size_t>(l)];
  DenseTile tile = l == 0 ? multiply_tile<kObservations>(layer, parameters, inputs, thread)
                          : multiply_tile<kRolloutWidth>(layer, parameters, inputs, thread);
  activate(network.activation, tile);
  return tile;
}

}  // namespace prl
