// Networks of 64 units for the 128 environments of a block, an environment a thread, in single precision: hidden layers
// are products of the whole block (device/networks/dense_tile.hpp), heads a thread's own, all parameters lie in shared memory.
// Heads and values have the bits of the processor's (core/policies/policy_kernel.hpp).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/numerics/float_math.hpp"
#include "core/numerics/host_device.hpp"
#include "core/numerics/loop_hints.hpp"
#include "device/networks/dense_tile.hpp"
#include "device/networks/narrow_head.hpp"
#include "device/platform/thread_index.hpp"
#include "device/rollouts/rollout_network.hpp"

namespace prl {

// Applied to what a thread of the block keeps, which has `active`, `observation`, `head`, `value`, and an Own of this,
// `forward`.
struct NarrowForward {
  static constexpr std::int32_t kThreads = kRolloutThreads;
  static constexpr std::int32_t kEnvironments = kRolloutThreads;  // of a block
  // Three blocks a multiprocessor fit into its shared memory with two networks of 64x64 and leave 168 registers a
  // thread.
  static constexpr std::int32_t kBlocksAtOnce = 3;
  static constexpr std::string_view kArithmetic = "fp32";

  struct Own {
    DenseTile tile;  // not initialised: a layer's sums begin with its biases
  };

  RolloutNetwork network;
  const float* parameters = nullptr;  // flat, NetworkLayout

  // Of a block's shared memory: the parameters, then a layer's activations, [unit][thread].
  std::size_t shared_bytes() const {
    return (activations_at() + static_cast<std::size_t>(kRolloutWidth) * kRolloutThreads) * sizeof(float);
  }

  template <typename Block>
  PRL_HOST_DEVICE const float* log_std(Block& block) const {
    return shared_of(block) + network.log_std_offset;
  }

  // Before the first pass.
  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void begin(Block& block) const {
    float* shared = shared_of(block);
    block.phase([&](const ThreadIndex& index, auto&) {
      for (std::size_t p = static_cast<std::size_t>(index.thread); p < network.parameter_count; p += kRolloutThreads) {
        shared[p] = parameters[p];
      }
    });
  }

  // From own.observation to own.head and own.value, those that the pass has.
  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void apply(Block& block, std::int32_t pass) const {
    const float* shared = shared_of(block);
    forward_stack(block, network.stack_of(pass));
    block.phase([&](const ThreadIndex& index, auto& own) {
      const float* hidden = shared + activations_at() + index.thread;
      if (pass == kPolicyPass) apply_head(network.policy_head, shared, hidden, own.head);
      if (!network.has_value(pass)) return;
      std::array<float, 1> value;
      apply_head(network.value_head, shared, hidden, value);
      own.value = value[0];
    });
  }

 private:
  template <typename Block>
  PRL_HOST_DEVICE static float* shared_of(Block& block) {
    return static_cast<float*>(block.shared());
  }
  PRL_HOST_DEVICE std::size_t activations_at() const { return (network.parameter_count + 3) / 4 * 4; }

  // Hidden layers of a stack, from own.observation to the shared activations.
  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void forward_stack(Block& block, std::size_t stack) const {
    const float* shared = shared_of(block);
    float* activations = shared_of(block) + activations_at();
    block.phase([&](const ThreadIndex& index, auto& own) {
      PRL_DEVICE_UNROLL
      for (std::size_t k = 0; k < own.observation.size(); ++k) {
        activations[k * kRolloutThreads + static_cast<std::size_t>(index.thread)] = own.observation[k];
      }
    });
    for (std::int32_t l = 0; l < network.layers; ++l) {
      const DenseLayer& layer = network.stacks[stack][static_cast<std::size_t>(l)];
      block.phase([&](const ThreadIndex& index, auto& own) {
        multiply_tile(layer, shared, activations, index.thread, own.forward.tile);
      });
      block.phase([&](const ThreadIndex& index, auto& own) {
        store_tile(network.activation, index.thread, own.forward.tile, activations);
      });
    }
  }
};

}  // namespace prl
