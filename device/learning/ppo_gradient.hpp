// PPO's gradient of a minibatch, by blocks of 128 threads that take tiles of 128 rows. Of a tile:
//
//   forward    h_l = act(h_{l-1} W_l + b_l),  head = h_L W_p + b_p,  value = h'_L W_v + b_v
//   loss       dL/dhead and dL/dvalue of each row by algorithms/ppo/ppo_row.hpp and policy_derivative.hpp
//   backward   dW_l = h_{l-1}^T delta_l,  db_l = sum over rows of delta_l,  delta_{l-1} = (delta_l W_l^T) act'(h_{l-1})
//
// Source: algorithms/networks/flat_network.hpp and ppo_loss.hpp, which tests hold it against. Deviation: other orders of the sums, so
// other bits by rounding. A block has one stack, and adds the gradients of its tiles up in a slice of memory, an element
// always in the same thread and in the same order. The caller adds the slices up: no atomics, the same bits in every launch.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "algorithms/networks/policy_derivative.hpp"
#include "algorithms/ppo/fused_gradient.hpp"
#include "algorithms/ppo/ppo_row.hpp"
#include "core/environment.hpp"
#include "core/numerics/float_math.hpp"
#include "core/numerics/loop_hints.hpp"
#include "device/networks/dense_gradient.hpp"
#include "device/networks/dense_tile.hpp"
#include "device/networks/narrow_head.hpp"
#include "device/platform/thread_index.hpp"
#include "device/rollouts/rollout_network.hpp"

namespace prl {

template <Environment E>
struct PpoGradient {
  static constexpr std::int32_t kHeadSize = E::kDiscrete ? E::kActionCount : E::kActionSize;
  static constexpr std::size_t kRows = kRolloutThreads;  // of a tile
  static constexpr std::size_t kWidth = kRolloutWidth;

  struct Own {
    DenseTile tile;  // not initialised: sums begin with biases
  };

  RolloutNetwork network;
  PpoLossSetting loss;
  FusedMinibatch batch;
  std::int32_t slices = 1;  // of batch.partial_gradients; each has a block for every stack

  // Where in a block's shared memory, in floats: observations [size][row]; one layer's activations [unit][row], which its
  // delta replaces; derivatives by the heads' outputs, the value's last, and by the log standard deviations, [output][row].
  static constexpr std::size_t kLayerAt = E::kObservationSize * kRows;
  static constexpr std::size_t kOutputsAt = kLayerAt + kWidth * kRows;
  static constexpr std::size_t kSharedBytes = (kOutputsAt + (2 * kHeadSize + 1) * kRows) * sizeof(float);
  static_assert(kSharedBytes <= kResidentBlockBytes);

  // In its scratch memory: the weights of all layers but the first transposed, each with biases of 0; then the activations
  // of all layers but the last, which the backward pass needs again.
  static constexpr std::size_t kTransposedFloats = (kWidth + 1) * kWidth;
  static constexpr std::size_t kSavedAt = (kRolloutMostLayers - 1) * kTransposedFloats;
  static constexpr std::size_t kScratchFloats = kSavedAt + (kRolloutMostLayers - 1) * kWidth * kRows;

  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void run(Block& block) const {
    block.phase([&](const ThreadIndex& index, Own&) { begin(index, block.scratch()); });
    const auto tiles = static_cast<std::int32_t>((static_cast<std::size_t>(batch.size) + kRows - 1) / kRows);
    PRL_DEVICE_ROLLED
    for (std::int32_t first = 0; first < tiles; first += slices) {
      block.phase([&](const ThreadIndex& index, Own&) { load(index, position_of(index, first), shared_of(block)); });
      forward(block);
      block.phase([&](const ThreadIndex& index, Own&) {
        derive_outputs(stack_of(index), index, position_of(index, first), shared_of(block));
      });
      block.phase(
          [&](const ThreadIndex& index, Own&) { add_head_gradients(stack_of(index), index, shared_of(block)); });
      block.phase([&](const ThreadIndex& index, Own&) { derive_last_layer(stack_of(index), index, shared_of(block)); });
      backward(block);
    }
  }

 private:
  template <typename Block>
  PRL_HOST_DEVICE static float* shared_of(Block& block) {
    return static_cast<float*>(block.shared());
  }
  PRL_HOST_DEVICE bool has_policy(std::int32_t stack) const { return stack == 0; }
  PRL_HOST_DEVICE bool has_value(std::int32_t stack) const { return stack == 1 || network.shared_trunk; }
  PRL_HOST_DEVICE std::int32_t stack_of(const ThreadIndex& index) const {
    return network.shared_trunk ? 0 : index.block % 2;
  }
  PRL_HOST_DEVICE std::int32_t slice_of(const ThreadIndex& index) const {
    return network.shared_trunk ? index.block : index.block / 2;
  }
  // Of the thread's row in the minibatch. The last tiles reach beyond its end.
  PRL_HOST_DEVICE std::int32_t position_of(const ThreadIndex& index, std::int32_t first_tile) const {
    return (first_tile + slice_of(index)) * kRolloutThreads + index.thread;
  }
  PRL_HOST_DEVICE const DenseLayer& layer_of(const ThreadIndex& index, std::int32_t l) const {
    return network.stacks[static_cast<std::size_t>(stack_of(index))][static_cast<std::size_t>(l)];
  }
  PRL_HOST_DEVICE float* partial(const ThreadIndex& index) const {
    return batch.partial_gradients + static_cast<std::size_t>(slice_of(index)) * network.parameter_count;
  }
  PRL_HOST_DEVICE float& term(std::int32_t which, std::int32_t position) const {
    return batch.terms[static_cast<std::int64_t>(which) * batch.size + position];
  }

  // As NetworkLayout::network_of().
  PRL_HOST_DEVICE std::int32_t stack_of_parameter(std::size_t p) const {
    if (network.shared_trunk) return 0;
    const bool in_stack = p >= network.stacks[1][0].weight_offset && p < network.policy_head.weight_offset;
    const bool in_head = p >= network.value_head.weight_offset && p < network.log_std_offset;
    return in_stack || in_head ? 1 : 0;
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void begin(const ThreadIndex& index, float* scratch) const {
    PRL_DEVICE_ROLLED
    for (std::size_t p = static_cast<std::size_t>(index.thread); p < network.parameter_count; p += kRows) {
      if (stack_of_parameter(p) == stack_of(index)) partial(index)[p] = 0.0F;
    }
    PRL_DEVICE_ROLLED
    for (std::int32_t l = 1; l < network.layers; ++l) {
      float* const transposed = transposed_of(scratch, l);
      transpose_weights(index.thread, layer_of(index, l), batch.parameters, transposed);
      if (index.thread < kRolloutWidth) (transposed + kWidth * kWidth)[index.thread] = 0.0F;
    }
  }

  PRL_HOST_DEVICE static float* transposed_of(float* scratch, std::int32_t l) {
    return scratch + static_cast<std::size_t>(l - 1) * kTransposedFloats;
  }

  template <typename Block>
  PRL_HOST_DEVICE static float* saved_of(Block& block, std::int32_t l) {
    return block.scratch() + kSavedAt + static_cast<std::size_t>(l) * kWidth * kRows;
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void load(const ThreadIndex& index, std::int32_t position, float* shared) const {
    const bool active = position < batch.size;
    const auto row = static_cast<std::size_t>(active ? batch.rows[position] : 0);
    float* observations = shared + index.thread;
    for (std::size_t k = 0; k < E::kObservationSize; ++k) {
      observations[k * kRows] = active ? batch.segment.observations[row * E::kObservationSize + k] : 0.0F;
    }
  }

  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void forward(Block& block) const {
    PRL_DEVICE_ROLLED
    for (std::int32_t l = 0; l < network.layers; ++l) {
      block.phase([&](const ThreadIndex& index, Own& own) {
        if (l > 0) save_layer(index.thread, shared_of(block) + kLayerAt, saved_of(block, l - 1));
        multiply_tile(layer_of(index, l), batch.parameters, shared_of(block) + (l == 0 ? 0 : kLayerAt), index.thread,
                      own.tile);
      });
      block.phase([&](const ThreadIndex& index, Own& own) {
        store_tile(network.activation, index.thread, own.tile, shared_of(block) + kLayerAt);
      });
    }
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE static void save_layer(std::int32_t thread, const float* layer, float* to) {
    PRL_DEVICE_ROLLED
    for (std::int32_t at = 4 * thread; at < kRolloutWidth * kRolloutThreads; at += 4 * kRolloutThreads) {
      RowQuad quad;
      load_quad(layer + at, quad.data());
      store_quad(quad[0], quad[1], quad[2], quad[3], to + at);
    }
  }

  // Of the thread's own row: the heads' outputs, and the loss's derivatives by them.
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void derive_outputs(std::int32_t stack, const ThreadIndex& index,
                                                        std::int32_t position, float* shared) const {
    std::array<float, kHeadSize> d_head{};
    std::array<float, kHeadSize> d_log_std{};
    float d_value = 0.0F;
    const float* hidden = shared + kLayerAt + index.thread;
    if (has_policy(stack) && position < batch.size) derive_policy(hidden, position, d_head, d_log_std);
    if (has_value(stack) && position < batch.size) d_value = derive_value(hidden, position);
    float* outputs = shared + kOutputsAt + index.thread;
    for (std::size_t j = 0; j < kHeadSize; ++j) {
      outputs[j * kRows] = d_head[j];
      outputs[(kHeadSize + 1 + j) * kRows] = d_log_std[j];
    }
    outputs[kHeadSize * kRows] = d_value;
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void derive_last_layer(std::int32_t stack, const ThreadIndex& index,
                                                           float* shared) const {
    const float* outputs = shared + kOutputsAt + index.thread;
    float* delta = shared + kLayerAt + index.thread;
    PRL_DEVICE_ROLLED
    for (std::size_t k = 0; k < kWidth; ++k) {
      float sum = 0.0F;
      for (std::size_t j = 0; has_policy(stack) && j < kHeadSize; ++j) {
        sum = multiply_add(outputs[j * kRows], batch.parameters[network.policy_head.weight_offset + k * kHeadSize + j],
                           sum);
      }
      if (has_value(stack))
        sum = multiply_add(outputs[kHeadSize * kRows], batch.parameters[network.value_head.weight_offset + k], sum);
      delta[k * kRows] = sum * activation_slope(delta[k * kRows]);
    }
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void derive_policy(const float* hidden, std::int32_t position,
                                                       std::array<float, kHeadSize>& d_head,
                                                       std::array<float, kHeadSize>& d_log_std) const {
    const auto row = static_cast<std::size_t>(batch.rows[position]);
    std::array<float, kHeadSize> head;
    apply_head(network.policy_head, batch.parameters, hidden, head);
    const float weight = 1.0F / static_cast<float>(batch.size);
    const float d_entropy = -loss.entropy_coefficient * weight;
    const float* log_std = batch.parameters + network.log_std_offset;
    const float* action = batch.segment.actions + row * E::kActionSize;
    const int chosen = E::kDiscrete ? static_cast<int>(action[0]) : 0;
    const float log_prob = E::kDiscrete ? categorical_log_prob(head.data(), kHeadSize, chosen)
                                        : gaussian_log_prob(head.data(), log_std, action, kHeadSize);
    const float log_ratio = log_prob - batch.segment.log_probs[row];
    const float ratio = fast_exp(log_ratio);
    const Surrogate surrogate = clipped_surrogate(ratio, batch.advantages[position], *batch.clip);
    const float d_log_prob = surrogate.d_log_prob * weight;
    if constexpr (E::kDiscrete) {
      term(kEntropyTerm, position) =
          categorical_backward(head.data(), kHeadSize, chosen, d_log_prob, d_entropy, d_head.data());
    } else {
      term(kEntropyTerm, position) = gaussian_backward(head.data(), log_std, action, kHeadSize, d_log_prob, d_entropy,
                                                       d_head.data(), d_log_std.data());
    }
    term(kPolicyTerm, position) = surrogate.loss;
    term(kDivergenceTerm, position) = ratio - 1.0F - log_ratio;
    term(kClippedTerm, position) = surrogate.clipped ? 1.0F : 0.0F;
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE float derive_value(const float* hidden, std::int32_t position) const {
    const auto row = static_cast<std::size_t>(batch.rows[position]);
    std::array<float, 1> value;
    apply_head(network.value_head, batch.parameters, hidden, value);
    PpoLossSetting annealed = loss;
    annealed.clip = *batch.clip;
    const ValueError error = value_error(value[0], batch.segment.values[row], batch.returns[row], annealed);
    term(kValueTerm, position) = error.loss;
    const float weight = 1.0F / static_cast<float>(batch.size);
    return loss.value_coefficient * weight * error.d_value;
  }

  // d act(z) / dz by act(z).
  PRL_HOST_DEVICE float activation_slope(float activation) const {
    if (network.activation == Activation::kTanh) return 1.0F - activation * activation;
    return activation > 0.0F ? 1.0F : 0.0F;
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void add_head_gradients(std::int32_t stack, const ThreadIndex& index,
                                                            const float* shared) const {
    const float* hidden = shared + kLayerAt;
    const float* outputs = shared + kOutputsAt;
    if (has_policy(stack)) {
      add_layer_gradient(index.thread, network.policy_head, hidden, outputs, partial(index));
      if constexpr (!E::kDiscrete) {
        add_bias_gradient(index.thread, kHeadSize, outputs + (kHeadSize + 1) * kRows,
                          partial(index) + network.log_std_offset);
      }
    }
    if (has_value(stack)) {
      add_layer_gradient(index.thread, network.value_head, hidden, outputs + kHeadSize * kRows, partial(index));
    }
  }

  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void backward(Block& block) const {
    PRL_DEVICE_ROLLED
    for (std::int32_t l = network.layers - 1; l >= 0; --l) {
      float* delta = shared_of(block) + kLayerAt;
      block.phase([&](const ThreadIndex& index, Own&) {
        const DenseLayer& layer = layer_of(index, l);
        if (l == 0) return add_layer_gradient(index.thread, layer, shared_of(block), delta, partial(index));
        add_square_gradient(index.thread, layer, saved_of(block, l - 1), delta, partial(index));
      });
      if (l == 0) break;
      block.phase([&](const ThreadIndex& index, Own& own) {
        multiply_tile({kRolloutWidth, kRolloutWidth, 0, kWidth * kWidth}, transposed_of(block.scratch(), l), delta,
                      index.thread, own.tile);
      });
      block.phase([&](const ThreadIndex& index, Own& own) { store_delta(saved_of(block, l - 1), index, own, delta); });
    }
  }

  // The tile of delta W^T, times the slope of the layer below, whose activations are `below`.
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void store_delta(const float* below, const ThreadIndex& index, const Own& own,
                                                     float* delta) const {
    PRL_DEVICE_UNROLL
    for (std::int32_t half = 0; half < 2; ++half) {
      PRL_DEVICE_UNROLL
      for (std::int32_t j = 0; j < kTileEdge; ++j) {
        const std::int32_t unit = tile_column(index.thread, j / 4) + j % 4;
        const std::int32_t at = unit * kRolloutThreads + tile_row(index.thread, half);
        RowQuad quad;
        load_quad(below + at, quad.data());
        PRL_DEVICE_UNROLL
        for (std::size_t i = 0; i < quad.size(); ++i) {
          const float sum = own.tile[static_cast<std::size_t>(half) * 4 + i][static_cast<std::size_t>(j)];
          quad[i] = sum * activation_slope(quad[i]);
        }
        store_quad(quad[0], quad[1], quad[2], quad[3], delta + at);
      }
    }
  }
};

}  // namespace prl
