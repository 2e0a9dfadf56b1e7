// Networks of 256 units for the 64 environments of a block, on tensor cores:
//
//   y[row][j] = b[j] + sum over k of h(x[row][k]) h(W[k][j]),   h: rounded to half precision; b, sums and y in single,
//
// for hidden layers and heads; activations are single precision's, rounded to half when they are stored.
//
// Why half precision: in single, a layer of 256x256 is 256 KiB, more than a multiprocessor's shared memory, and tensor
// cores have no products of it. Of the 16-bit formats it has three bits more than bfloat16, and what its range does not
// hold (weights and rectified units beyond 65504) is clipped; tf32 has the same significand, twice the bytes and half
// the speed.
//
// Who sees what: actions, log-probabilities and values of a segment all come from this forward pass, so the behaviour
// policy is the one that acted. A learner in single precision computes another log-probability of the same action: its
// importance ratio before the first update is exp(difference), not exactly 1, in PPO's clip as in V-trace's rho.
// tests/device/device_wide_rollout_test.cpp bounds the differences (kWideTolerance, kWideLogProbTolerance).
//
// Where things are: 256 threads, eight warps, each of which computes all 64 rows of 32 columns, 16 products of tiles
// for four loads of activations and two of weights. A block reads each weight once, from the second-level cache, in the
// order of device/networks/wide_weights.hpp and a step ahead of its use. Shared memory holds activations alone, [64][256 + 8] in
// half precision: the eight halves of padding put the rows that a warp reads or writes together into different banks.
// With 35 KiB and 128 registers a thread two blocks fit a multiprocessor, one computing activations or stepping
// environments while the other has the tensor cores. Counted in the source, a step with two networks of 256x256 is 70
// products of tiles and 1024 hyperbolic tangents of some 25 instructions, the larger part: hence mma.sync, which all
// devices from compute capability 8.0 on have, and not 9.0's wgmma. Nothing of this has been measured on a GPU.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <tuple>

#include "core/numerics/float_math.hpp"
#include "core/numerics/host_device.hpp"
#include "core/numerics/loop_hints.hpp"
#include "device/networks/warp_tile.hpp"
#include "device/networks/wide_weights.hpp"
#include "device/platform/device_limits.hpp"
#include "device/platform/half_pair.hpp"
#include "device/platform/thread_index.hpp"
#include "device/rollouts/rollout_network.hpp"

namespace prl {

// By how much at most heads and values, and log-probabilities of actions, differ from single precision's where
// activations and outputs are of order 1. A Gaussian's log-probability has its mean's difference times z / sigma.
inline constexpr double kWideTolerance = 2e-3;
inline constexpr double kWideLogProbTolerance = 1e-2;

// Applied to what a thread of the block keeps, as device/networks/narrow_forward.hpp; threads from 64 on have no environment.
struct WideForward {
  static constexpr std::int32_t kThreads = 256;
  static constexpr std::int32_t kEnvironments = 64;  // of a block
  static constexpr std::int32_t kBlocksAtOnce = 2;
  static constexpr std::string_view kArithmetic = "fp16 operands, fp32 sums";

  static constexpr std::int32_t kRowTiles = kEnvironments / kWarpTileRows;
  static constexpr std::int32_t kColumnTiles = kWideWidth / (kThreads / kWarpLanes) / kWarpTileColumns;  // of a warp
  static constexpr std::int32_t kRowWords = (kWideWidth + 8) / 2;
  static constexpr std::size_t kActivationWords = std::size_t{kEnvironments} * kRowWords;

  struct Own {
    std::array<std::array<FragmentC, kColumnTiles>, kRowTiles> tile;  // a layer's outputs
    FragmentA inputs;
    std::array<FragmentB, kColumnTiles> weights;
    std::array<FragmentB, kColumnTiles> next_weights;
  };

  RolloutNetwork network;
  const float* parameters = nullptr;  // flat, NetworkLayout: biases and log standard deviations
  const HalfPair* weights = nullptr;  // packed, device/networks/wide_weights.hpp

  // Of a block's shared memory: activations, then what heads say, [8][environment].
  std::size_t shared_bytes() const {
    return kActivationWords * sizeof(HalfPair) + std::size_t{kWarpTileColumns} * kEnvironments * sizeof(float);
  }

  template <typename Block>
  PRL_HOST_DEVICE const float* log_std(Block&) const {
    return parameters + network.log_std_offset;
  }

  // From own.observation to own.head and own.value, those that the pass has.
  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void apply(Block& block, std::int32_t pass) const {
    auto* activations = static_cast<HalfPair*>(block.shared());
    auto* heads = reinterpret_cast<float*>(activations + kActivationWords);
    const std::size_t stack = network.stack_of(pass);
    block.phase([&](const ThreadIndex& index, auto& own) {
      if (index.thread >= kEnvironments) return;
      store_observation(network.inputs(parameters, own.observation), activations + index.thread * kRowWords);
    });
    PRL_DEVICE_ROLLED
    for (std::int32_t l = 0; l < network.layers; ++l) {
      block.warp_phase([&](auto& warp) { multiply_layer(warp, stack, l, activations); });
      block.phase([&](const ThreadIndex& index, auto& own) { store_layer(index.thread, own.forward, activations); });
    }
    block.warp_phase([&](auto& warp) {
      if (warp.number() < kRowTiles) multiply_heads(warp, stack, activations, heads);
    });
    block.phase([&](const ThreadIndex& index, auto& own) {
      if (index.thread >= kEnvironments) return;
      static_assert(std::tuple_size_v<decltype(own.head)> <= kValueColumn);
      PRL_DEVICE_UNROLL
      for (std::size_t j = 0; j < own.head.size(); ++j) {
        if (pass == kPolicyPass) own.head[j] = heads[j * kEnvironments + static_cast<std::size_t>(index.thread)];
      }
      if (network.has_value(pass)) own.value = heads[kValueColumn * kEnvironments + index.thread];
    });
  }

 private:
  // A row of the first layer's inputs: eight numbers in half precision, then what they leave out.
  template <std::size_t kSize>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE static void store_observation(const std::array<float, kSize>& observation,
                                                                  HalfPair* row) {
    static_assert(kSize <= kWideMostInputs);
    std::array<float, kWarpTileDepth> inputs{};
    PRL_DEVICE_UNROLL
    for (std::size_t k = 0; k < kSize; ++k) {
      const float x = clip_to_half(observation[k]);
      inputs[k] = rounded_to_half(x);
      inputs[k + kWideMostInputs] = x - inputs[k];
    }
    PRL_DEVICE_UNROLL
    for (std::size_t k = 0; k < inputs.size(); k += 2) row[k / 2] = half_pair(inputs[k], inputs[k + 1]);
  }

  // A lane's fragments of two tiles side by side: piece `piece` of step `step`.
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void load_piece(const WideMatrix& matrix, std::int32_t step, std::int32_t piece,
                                                    std::int32_t lane, FragmentB& left, FragmentB& right) const {
    const HalfPair* from = weights + matrix.offset + (step * matrix.pieces + piece) * kPieceWords + lane * 4;
#if defined(__CUDA_ARCH__)
    const uint4 words = __ldg(reinterpret_cast<const uint4*>(from));
    left = {words.x, words.y};
    right = {words.z, words.w};
#else
    require_quad_alignment(from);
    left = {from[0], from[1]};
    right = {from[2], from[3]};
#endif
  }

  // Where a lane's row of the tile of inputs begins that HostWarp::load_matrices reads into a FragmentA.
  PRL_HOST_DEVICE static const HalfPair* tile_row(const HalfPair* activations, std::int32_t row_tile, std::int32_t step,
                                                  std::int32_t lane) {
    return activations + (row_tile * kWarpTileRows + lane % 16) * kRowWords +
           (step * kWarpTileDepth + lane / 16 * 8) / 2;
  }

  template <typename Warp>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void multiply_layer(Warp& warp, std::size_t stack, std::int32_t l,
                                                        const HalfPair* activations) const {
    const WideMatrix matrix = wide_matrix(network, stack, l);
    const float* biases = parameters + network.stacks[stack][static_cast<std::size_t>(l)].bias_offset;
    const auto load = [&](std::int32_t step, std::int32_t lane, std::array<FragmentB, kColumnTiles>& to) {
      PRL_DEVICE_UNROLL
      for (std::size_t n = 0; n < to.size(); n += 2) {
        const std::int32_t piece = warp.number() * kColumnTiles / 2 + static_cast<std::int32_t>(n) / 2;
        load_piece(matrix, step, piece, lane, to[n], to[n + 1]);
      }
    };
    warp.each([&](std::int32_t lane, auto& own) {
      load(0, lane, own.forward.next_weights);
      PRL_DEVICE_UNROLL
      for (std::int32_t n = 0; n < kColumnTiles; ++n) {
        const float* bias = biases + (warp.number() * kColumnTiles + n) * kWarpTileColumns + lane % 4 * 2;
        PRL_DEVICE_UNROLL
        for (auto& row : own.forward.tile) row[static_cast<std::size_t>(n)] = {bias[0], bias[1], bias[0], bias[1]};
      }
    });
    PRL_DEVICE_ROLLED
    for (std::int32_t step = 0; step < matrix.steps; ++step) {
      warp.each([&](std::int32_t lane, auto& own) {
        own.forward.weights = own.forward.next_weights;
        if (step + 1 < matrix.steps) load(step + 1, lane, own.forward.next_weights);
      });
      PRL_DEVICE_UNROLL
      for (std::int32_t m = 0; m < kRowTiles; ++m) {
        warp.load_matrices([&](std::int32_t lane, auto&) { return tile_row(activations, m, step, lane); },
                           [](auto& own) -> FragmentA& { return own.forward.inputs; });
        PRL_DEVICE_UNROLL
        for (std::size_t n = 0; n < std::size_t{kColumnTiles}; ++n) {
          warp.multiply([&](auto& own) -> TileOperands {
            return {own.forward.inputs, own.forward.weights[n], own.forward.tile[static_cast<std::size_t>(m)][n]};
          });
        }
      }
    }
  }

  // Applies the activation and stores a thread's outputs as the next layer's inputs.
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void store_layer(std::int32_t thread, const Own& own, HalfPair* activations) const {
    const std::int32_t lane = thread % kWarpLanes, warp = thread / kWarpLanes;
    const auto activated = [&](float x) {
      return network.activation == Activation::kTanh ? fast_tanh(x) : (x > 0.0F ? clip_to_half(x) : 0.0F);
    };
    PRL_DEVICE_UNROLL
    for (std::int32_t m = 0; m < kRowTiles; ++m) {
      PRL_DEVICE_UNROLL
      for (std::int32_t n = 0; n < kColumnTiles; ++n) {
        const FragmentC& c = own.tile[static_cast<std::size_t>(m)][static_cast<std::size_t>(n)];
        HalfPair* to = activations + (m * kWarpTileRows + lane / 4) * kRowWords +
                       ((warp * kColumnTiles + n) * kWarpTileColumns + lane % 4 * 2) / 2;
        to[0] = half_pair(activated(c[0]), activated(c[1]));
        to[8 * kRowWords] = half_pair(activated(c[2]), activated(c[3]));
      }
    }
  }

  // Of 16 rows a warp.
  template <typename Warp>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void multiply_heads(Warp& warp, std::size_t stack, const HalfPair* activations,
                                                        float* heads) const {
    const WideMatrix matrix = wide_matrix(network, stack, network.layers);
    warp.each([&](std::int32_t lane, auto& own) {
      PRL_DEVICE_UNROLL
      for (std::int32_t i = 0; i < 2; ++i) {
        const float bias = head_bias(stack, lane % 4 * 2 + i);
        own.forward.tile[0][0][static_cast<std::size_t>(i)] = bias;
        own.forward.tile[0][0][static_cast<std::size_t>(i) + 2] = bias;
      }
    });
    // Unrolled, it would load so many weights ahead that registers are spilled.
    PRL_DEVICE_ROLLED
    for (std::int32_t step = 0; step < kWideWidth / kWarpTileDepth; ++step) {
      warp.each([&](std::int32_t lane, auto& own) {
        load_piece(matrix, step, 0, lane, own.forward.weights[0], own.forward.weights[1]);
      });
      warp.load_matrices([&](std::int32_t lane, auto&) { return tile_row(activations, warp.number(), step, lane); },
                         [](auto& own) -> FragmentA& { return own.forward.inputs; });
      warp.multiply([](auto& own) -> TileOperands {
        return {own.forward.inputs, own.forward.weights[0], own.forward.tile[0][0]};
      });
    }
    warp.each([&](std::int32_t lane, auto& own) {
      PRL_DEVICE_UNROLL
      for (std::int32_t i = 0; i < 4; ++i) {
        const std::int32_t row = warp.number() * kWarpTileRows + lane / 4 + i / 2 * 8;
        heads[(lane % 4 * 2 + i % 2) * kEnvironments + row] = own.forward.tile[0][0][static_cast<std::size_t>(i)];
      }
    });
  }

  PRL_HOST_DEVICE float head_bias(std::size_t stack, std::int32_t column) const {
    if (stack == 0 && column < network.policy_head.outputs) {
      return parameters[network.policy_head.bias_offset + static_cast<std::size_t>(column)];
    }
    return column == kValueColumn ? parameters[network.value_head.bias_offset] : 0.0F;
  }
};

}  // namespace prl
