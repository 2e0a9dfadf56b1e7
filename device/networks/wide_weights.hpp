// Weights of a network of 256 units as tensor cores take them: in half precision, in the order in which the lanes of a
// warp load them, 16 bytes each side by side; once a segment.
//
// A layer is a matrix of whole tiles, [depth][columns], in pieces of 16 by 16:
// [depth / 16][columns / 16][lane][4 words], a lane's four words being its fragments of two tiles side by side
// (FragmentB, device/networks/warp_tile.hpp).
//
//   first layer    depth 16: an observation of up to 8 numbers x, as x rounded to half precision and what that leaves
//                  out, x = h + l; rows k and k + 8 are both W[k], so that observations keep 22 bits
//   later layers   depth 256
//   heads          depth 256, 16 columns: of the first stack the policy head's, from 0 on; of the stack that has the
//                  value its head's as column 7; else 0
//
// Biases stay in single precision, where NetworkLayout has them.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/numerics/host_device.hpp"
#include "device/networks/warp_tile.hpp"
#include "device/platform/half_pair.hpp"
#include "device/platform/thread_index.hpp"
#include "device/rollouts/rollout_network.hpp"

namespace prl {

inline constexpr std::int32_t kWideMostInputs = kWarpTileDepth / 2;
inline constexpr std::int32_t kPieceColumns = 2 * kWarpTileColumns;
inline constexpr std::int32_t kPieceWords = 4 * kWarpLanes;
inline constexpr std::int32_t kValueColumn = 7;

// A packed matrix of a stack: hidden layer `layer` of network.layers, or, one further, the heads.
struct WideMatrix {
  std::int32_t steps = 0;   // of 16 inputs
  std::int32_t pieces = 0;  // of 16 columns
  std::size_t offset = 0;   // in words

  PRL_HOST_DEVICE std::size_t words() const {
    return static_cast<std::size_t>(steps) * static_cast<std::size_t>(pieces) * kPieceWords;
  }
};

PRL_HOST_DEVICE constexpr WideMatrix wide_matrix(const RolloutNetwork& network, std::size_t stack, std::int32_t layer) {
  constexpr std::int32_t kTiles = kWideWidth / kWarpTileDepth;
  constexpr std::size_t kThin = std::size_t{kTiles} * kPieceWords;  // words of a first layer, and of heads
  constexpr std::size_t kThick = kThin * kTiles;
  const std::size_t stack_words = 2 * kThin + static_cast<std::size_t>(network.layers - 1) * kThick;
  const std::size_t at = stack * stack_words + (layer == 0 ? 0 : kThin + static_cast<std::size_t>(layer - 1) * kThick);
  return {layer == 0 ? 1 : kTiles, layer == network.layers ? 1 : kTiles, at};
}

// Words of all stacks.
PRL_HOST_DEVICE inline std::size_t wide_weight_words(const RolloutNetwork& network) {
  const WideMatrix last = wide_matrix(network, network.stack_count() - 1, network.layers);
  return last.offset + last.words();
}

// Entry [k][column] of a packed matrix.
PRL_HOST_DEVICE inline float wide_weight(const RolloutNetwork& network, const float* parameters, std::size_t stack,
                                         std::int32_t layer, std::int32_t k, std::int32_t column) {
  const auto entry = [&](const DenseLayer& dense, std::int32_t row, std::int32_t output) {
    return clip_to_half(parameters[dense.weight_offset + static_cast<std::size_t>(row * dense.outputs + output)]);
  };
  if (layer == network.layers) {
    const bool policy = stack == 0 && column < network.policy_head.outputs;
    const bool value = stack + 1 == network.stack_count() && column == kValueColumn;
    return policy ? entry(network.policy_head, k, column) : value ? entry(network.value_head, k, 0) : 0.0F;
  }
  const DenseLayer& dense = network.stacks[stack][static_cast<std::size_t>(layer)];
  if (layer > 0) return entry(dense, k, column);
  const std::int32_t input = k % kWideMostInputs;
  return input < dense.inputs ? entry(dense, input, column) : 0.0F;
}

// Body of a kernel, a thread a word of wide_weight_words(): packs `parameters` (flat, NetworkLayout).
PRL_HOST_DEVICE inline void pack_wide_weights(const ThreadIndex& index, const RolloutNetwork& network,
                                              const float* parameters, HalfPair* packed) {
  if (index.global() >= static_cast<std::int64_t>(wide_weight_words(network))) return;
  const auto at = static_cast<std::size_t>(index.global());
  std::size_t stack = 0;
  std::int32_t layer = 0;
  WideMatrix matrix = wide_matrix(network, stack, layer);
  while (at >= matrix.offset + matrix.words()) {
    stack += layer == network.layers ? 1 : 0;
    layer = layer == network.layers ? 0 : layer + 1;
    matrix = wide_matrix(network, stack, layer);
  }
  const auto local = static_cast<std::int32_t>(at - matrix.offset);
  const std::int32_t word = local % 4, lane = local / 4 % kWarpLanes;
  const std::int32_t piece = local / kPieceWords % matrix.pieces, step = local / kPieceWords / matrix.pieces;
  const std::int32_t column = piece * kPieceColumns + word / 2 * kWarpTileColumns + lane / 4;
  const std::int32_t k = step * kWarpTileDepth + word % 2 * 8 + lane % 4 * 2;
  packed[at] = half_pair(wide_weight(network, parameters, stack, layer, k, column),
                         wide_weight(network, parameters, stack, layer, k + 1, column));
}

}  // namespace prl
