// Networks of 64 units for the 64 environments of a block, an environment a thread, in single precision: hidden layers
// are products of all threads (device/networks/dense_tile.hpp), heads a thread's own. Shared memory holds one layer's
// activations, 17 KiB at any depth; parameters come through the first-level cache, which the resident blocks share.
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
  static constexpr std::int32_t kEnvironments = kBlockRows;  // of a block
  static constexpr std::int32_t kBlocksAtOnce = kResidentBlocks;
  static constexpr std::string_view kArithmetic = "fp32";

  struct Own {
    DenseTile tile;  // not initialised: a layer's sums begin with its biases
  };

  RolloutNetwork network;
  const float* parameters = nullptr;  // flat, NetworkLayout

  // Of a block's shared memory: a layer's activations, [unit][row].
  std::size_t shared_bytes() const { return kLayerFloats * sizeof(float); }

  template <typename Block>
  PRL_HOST_DEVICE const float* log_std(Block&) const {
    return parameters + network.log_std_offset;
  }

  // From own.observation to own.head and own.value, those that the pass has.
  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void apply(Block& block, std::int32_t pass) const {
    forward_stack(block, network.stack_of(pass));
    block.phase([&](const ThreadIndex& index, auto& own) {
      if (index.thread >= kEnvironments) return;
      const float* hidden = shared_of(block) + index.thread;
      if (pass == kPolicyPass) apply_head(network.policy_head, parameters, hidden, own.head);
      if (!network.has_value(pass)) return;
      std::array<float, 1> value;
      apply_head(network.value_head, parameters, hidden, value);
      own.value = value[0];
    });
  }

 private:
  template <typename Block>
  PRL_HOST_DEVICE static float* shared_of(Block& block) {
    return static_cast<float*>(block.shared());
  }

  // Hidden layers of a stack, from own.observation to the shared activations.
  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void forward_stack(Block& block, std::size_t stack) const {
    float* activations = shared_of(block);
    block.phase([&](const ThreadIndex& index, auto& own) {
      if (index.thread >= kEnvironments) return;
      const auto inputs = network.inputs(parameters, own.observation);
      PRL_DEVICE_UNROLL
      for (std::size_t k = 0; k < inputs.size(); ++k) {
        activations[k * kUnitFloats + static_cast<std::size_t>(index.thread)] = inputs[k];
      }
    });
    PRL_DEVICE_ROLLED
    for (std::int32_t l = 0; l < network.layers; ++l) {
      block.phase([&](const ThreadIndex& index, auto& own) {
        constexpr auto kObservations = static_cast<std::int32_t>(std::tuple_size_v<decltype(own.observation)>);
        own.forward.tile = hidden_tile<kObservations>(network, stack, l, parameters, activations, index.thread);
      });
      block.phase(
          [&](const ThreadIndex& index, auto& own) { store_tile(own.forward.tile, index.thread, activations); });
    }
  }
};

}  // namespace prl
