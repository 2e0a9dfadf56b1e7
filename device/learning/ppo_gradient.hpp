// PPO's gradient of a minibatch, by blocks of 128 threads that take tiles of 128 rows. Of a tile:
//
//   forward    h_l = act(h_{l-1} W_l + b_l),  head = h_L W_p + b_p,  value = h'_L W_v + b_v
//   loss       dL/dhead and dL/dvalue of each row by algorithms/ppo/ppo_row.hpp and policy_derivative.hpp
//   backward   dW_l = h_{l-1}^T delta_l,  db_l = sum over rows of delta_l,  delta_{l-1} = (delta_l W_l^T) act'(h_{l-1})
//
// Source: algorithms/networks/flat_network.hpp and ppo_loss.hpp, which tests hold it against. Deviation: other orders of the sums, so
// other bits by rounding. A block adds the gradients of its tiles up in a slice of memory of its own, an element always in
// the same thread and in the same order, and slices are added up in the order of the blocks (device/learning/adam_step.hpp): no
// atomics, the same bits in every launch.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "algorithms/networks/policy_derivative.hpp"
#include "algorithms/ppo/ppo_row.hpp"
#include "core/environment.hpp"
#include "core/numerics/float_math.hpp"
#include "core/numerics/loop_hints.hpp"
#include "core/rollouts/time_major_segment.hpp"
#include "device/learning/row_shuffle.hpp"
#include "device/networks/dense_gradient.hpp"
#include "device/networks/dense_tile.hpp"
#include "device/networks/narrow_head.hpp"
#include "device/platform/thread_index.hpp"
#include "device/rollouts/rollout_network.hpp"

namespace prl {

// The rows of a minibatch: positions [begin, begin + rows) of an epoch's order.
struct MinibatchRows {
  RowShuffle order;
  std::uint32_t begin = 0;
  std::uint32_t rows = 0;
};

template <Environment E>
struct PpoGradient {
  static constexpr std::int32_t kHeadSize = E::kDiscrete ? E::kActionCount : E::kActionSize;
  static constexpr std::size_t kRows = kRolloutThreads;  // of a tile
  static constexpr std::size_t kWidth = kRolloutWidth;

  struct Own {
    bool active = false;
    std::size_t row = 0;
    DenseTile tile;  // not initialised: sums begin with biases
  };

  RolloutNetwork network;
  PpoLossSetting loss;
  const float* parameters = nullptr;
  TimeMajorSegment segment;
  const float* advantages = nullptr;         // [T][N]
  const float* returns = nullptr;            // [T][N]
  const float* advantage_moments = nullptr;  // what is subtracted from the minibatch's advantages, and then multiplied
  MinibatchRows minibatch;
  std::int32_t blocks = 1;
  float* partial_gradients = nullptr;  // [blocks][parameter_count], written

  // Where in a block's shared memory, in floats: observations [size][row]; activations [unit][row], a layer after the other,
  // which each layer's delta replaces; one layer's weights and biases, going backward transposed and with biases of 0;
  // derivatives by the heads' outputs, the value's last, and by the log standard deviations, [output][row]. Two hidden
  // layers then fit into the 99 KiB of consumer GPUs.
  PRL_HOST_DEVICE std::size_t observations_at() const { return 0; }
  PRL_HOST_DEVICE std::size_t activations_at(std::int32_t layer) const {
    return observations_at() + (E::kObservationSize + static_cast<std::size_t>(layer) * kWidth) * kRows;
  }
  PRL_HOST_DEVICE std::size_t delta_at() const { return activations_at(network.layers - 1); }
  PRL_HOST_DEVICE std::size_t transposed_at() const { return delta_at() + kWidth * kRows; }
  PRL_HOST_DEVICE std::size_t outputs_at() const { return transposed_at() + (kWidth + 1) * kWidth; }
  std::size_t shared_bytes() const { return (outputs_at() + (2 * kHeadSize + 1) * kRows) * sizeof(float); }

  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void run(Block& block) const {
    block.phase([&](const ThreadIndex& index, Own&) { begin(index); });
    const auto tiles = static_cast<std::int32_t>((minibatch.rows + kRows - 1) / kRows);
    PRL_DEVICE_ROLLED
    for (std::int32_t first = 0; first < tiles; first += blocks) {
      block.phase([&](const ThreadIndex& index, Own& own) { load(index, first + index.block, own, shared_of(block)); });
      PRL_DEVICE_ROLLED
      for (std::int32_t stack = 0; stack < (network.shared_trunk ? 1 : 2); ++stack) {
        forward(block, stack);
        block.phase([&](const ThreadIndex& index, Own& own) { derive_outputs(stack, index, own, shared_of(block)); });
        block.phase([&](const ThreadIndex& index, Own&) { add_head_gradients(stack, index, shared_of(block)); });
        block.phase([&](const ThreadIndex& index, Own&) { derive_last_layer(stack, index, shared_of(block)); });
        backward(block, stack);
      }
    }
  }

 private:
  template <typename Block>
  PRL_HOST_DEVICE static float* shared_of(Block& block) {
    return static_cast<float*>(block.shared());
  }
  PRL_HOST_DEVICE bool has_policy(std::int32_t stack) const { return stack == 0; }
  PRL_HOST_DEVICE bool has_value(std::int32_t stack) const { return stack == 1 || network.shared_trunk; }
  PRL_HOST_DEVICE const DenseLayer& layer_of(std::int32_t stack, std::int32_t l) const {
    return network.stacks[static_cast<std::size_t>(stack)][static_cast<std::size_t>(l)];
  }
  PRL_HOST_DEVICE float* partial(const ThreadIndex& index) const {
    return partial_gradients + static_cast<std::size_t>(index.block) * network.parameter_count;
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void begin(const ThreadIndex& index) const {
    for (std::size_t p = static_cast<std::size_t>(index.thread); p < network.parameter_count; p += kRows) {
      partial(index)[p] = 0.0F;
    }
  }

  PRL_HOST_DEVICE DenseLayer staged(std::int32_t inputs) const {
    return {inputs, kRolloutWidth, transposed_at(), transposed_at() + kWidth * kWidth};
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void stage(const DenseLayer& layer, const ThreadIndex& index, float* shared) const {
    const auto thread = static_cast<std::size_t>(index.thread);
    for (std::size_t e = thread; e < static_cast<std::size_t>(layer.inputs) * kWidth; e += kRows) {
      shared[transposed_at() + e] = parameters[layer.weight_offset + e];
    }
    if (thread < kWidth) shared[staged(layer.inputs).bias_offset + thread] = parameters[layer.bias_offset + thread];
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void load(const ThreadIndex& index, std::int32_t tile, Own& own,
                                              float* shared) const {
    const std::size_t position = static_cast<std::size_t>(tile) * kRows + static_cast<std::size_t>(index.thread);
    own.active = position < minibatch.rows;
    if (own.active) own.row = minibatch.order.row(minibatch.begin + static_cast<std::uint32_t>(position));
    float* observations = shared + observations_at() + index.thread;
    for (std::size_t k = 0; k < E::kObservationSize; ++k) {
      observations[k * kRows] = own.active ? segment.observations[own.row * E::kObservationSize + k] : 0.0F;
    }
  }

  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void forward(Block& block, std::int32_t stack) const {
    PRL_DEVICE_ROLLED
    for (std::int32_t l = 0; l < network.layers; ++l) {
      block.phase([&](const ThreadIndex& index, Own&) { stage(layer_of(stack, l), index, shared_of(block)); });
      block.phase([&](const ThreadIndex& index, Own& own) {
        multiply_tile(staged(layer_of(stack, l).inputs), shared_of(block), inputs_of(l, shared_of(block)), index.thread,
                      own.tile);
        store_tile(network.activation, index.thread, own.tile, shared_of(block) + activations_at(l));
      });
    }
  }

  PRL_HOST_DEVICE const float* inputs_of(std::int32_t l, const float* shared) const {
    return shared + (l == 0 ? observations_at() : activations_at(l - 1));
  }

  // Of the thread's own row: the heads' outputs, and the loss's derivatives by them.
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void derive_outputs(std::int32_t stack, const ThreadIndex& index, const Own& own,
                                                        float* shared) const {
    std::array<float, kHeadSize> d_head{};
    std::array<float, kHeadSize> d_log_std{};
    float d_value = 0.0F;
    const float* hidden = shared + activations_at(network.layers - 1) + index.thread;
    if (has_policy(stack) && own.active) derive_policy(hidden, own.row, d_head, d_log_std);
    if (has_value(stack) && own.active) d_value = derive_value(hidden, own.row);
    float* outputs = shared + outputs_at() + index.thread;
    for (std::size_t j = 0; j < kHeadSize; ++j) {
      outputs[j * kRows] = d_head[j];
      outputs[(kHeadSize + 1 + j) * kRows] = d_log_std[j];
    }
    outputs[kHeadSize * kRows] = d_value;
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void derive_last_layer(std::int32_t stack, const ThreadIndex& index,
                                                           float* shared) const {
    const float* outputs = shared + outputs_at() + index.thread;
    float* delta = shared + delta_at() + index.thread;
    for (std::size_t k = 0; k < kWidth; ++k) {
      float sum = 0.0F;
      for (std::size_t j = 0; has_policy(stack) && j < kHeadSize; ++j) {
        sum = multiply_add(outputs[j * kRows], parameters[network.policy_head.weight_offset + k * kHeadSize + j], sum);
      }
      if (has_value(stack))
        sum = multiply_add(outputs[kHeadSize * kRows], parameters[network.value_head.weight_offset + k], sum);
      delta[k * kRows] = sum * activation_slope(delta[k * kRows]);
    }
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void derive_policy(const float* hidden, std::size_t row,
                                                       std::array<float, kHeadSize>& d_head,
                                                       std::array<float, kHeadSize>& d_log_std) const {
    std::array<float, kHeadSize> head;
    apply_head(network.policy_head, parameters, hidden, head);
    const float weight = 1.0F / static_cast<float>(minibatch.rows);
    const float d_entropy = -loss.entropy_coefficient * weight;
    const float advantage = (advantages[row] - advantage_moments[0]) * advantage_moments[1];
    const float* log_std = parameters + network.log_std_offset;
    const float* action = segment.actions + row * E::kActionSize;
    const int chosen = E::kDiscrete ? static_cast<int>(action[0]) : 0;
    const float log_prob = E::kDiscrete ? categorical_log_prob(head.data(), kHeadSize, chosen)
                                        : gaussian_log_prob(head.data(), log_std, action, kHeadSize);
    const float ratio = fast_exp(log_prob - segment.log_probs[row]);
    const float d_log_prob = clipped_surrogate(ratio, advantage, loss.clip).d_log_prob * weight;
    if constexpr (E::kDiscrete) {
      categorical_backward(head.data(), kHeadSize, chosen, d_log_prob, d_entropy, d_head.data());
    } else {
      gaussian_backward(head.data(), log_std, action, kHeadSize, d_log_prob, d_entropy, d_head.data(),
                        d_log_std.data());
    }
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE float derive_value(const float* hidden, std::size_t row) const {
    std::array<float, 1> value;
    apply_head(network.value_head, parameters, hidden, value);
    const float weight = 1.0F / static_cast<float>(minibatch.rows);
    return loss.value_coefficient * weight * value_error(value[0], segment.values[row], returns[row], loss).d_value;
  }

  // d act(z) / dz by act(z).
  PRL_HOST_DEVICE float activation_slope(float activation) const {
    if (network.activation == Activation::kTanh) return 1.0F - activation * activation;
    return activation > 0.0F ? 1.0F : 0.0F;
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void add_head_gradients(std::int32_t stack, const ThreadIndex& index,
                                                            const float* shared) const {
    const float* hidden = shared + activations_at(network.layers - 1);
    const float* outputs = shared + outputs_at();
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
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void backward(Block& block, std::int32_t stack) const {
    PRL_DEVICE_ROLLED
    for (std::int32_t l = network.layers - 1; l >= 0; --l) {
      const DenseLayer& layer = layer_of(stack, l);
      block.phase([&](const ThreadIndex& index, Own&) {
        const float* delta = shared_of(block) + activations_at(l);
        if (l == 0) {
          add_layer_gradient(index.thread, layer, shared_of(block) + observations_at(), delta, partial(index));
          return;
        }
        add_square_gradient(index.thread, layer, shared_of(block) + activations_at(l - 1), delta, partial(index));
        transpose_weights(index.thread, layer, parameters, shared_of(block) + transposed_at());
        if (index.thread < kRolloutWidth) (shared_of(block) + staged(kRolloutWidth).bias_offset)[index.thread] = 0.0F;
      });
      if (l == 0) break;
      block.phase([&](const ThreadIndex& index, Own& own) {
        multiply_tile(staged(kRolloutWidth), shared_of(block), shared_of(block) + activations_at(l), index.thread,
                      own.tile);
        store_delta(l - 1, index, own, shared_of(block));
      });
    }
  }

  // The tile of delta W^T, times the slope of the layer below, in the place of that layer's activations.
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void store_delta(std::int32_t below, const ThreadIndex& index, const Own& own,
                                                     float* shared) const {
    float* delta = shared + activations_at(below);
    PRL_DEVICE_UNROLL
    for (std::int32_t i = 0; i < kTileEdge; ++i) {
      PRL_DEVICE_UNROLL
      for (std::int32_t j = 0; j < kTileEdge; ++j) {
        const std::int32_t row = tile_row(index.thread, i / 4) + i % 4;
        const std::int32_t unit = tile_column(index.thread, j / 4) + j % 4;
        const std::size_t at = static_cast<std::size_t>(unit) * kRows + static_cast<std::size_t>(row);
        const float sum = own.tile[static_cast<std::size_t>(i)][static_cast<std::size_t>(j)];
        delta[at] = sum * activation_slope(delta[at]);
      }
    }
  }
};

}  // namespace prl
