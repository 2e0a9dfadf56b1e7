// PPO's gradient of a minibatch, by blocks of 128 threads that take tiles of 64 rows. Of a tile:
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

  struct Own {};

  RolloutNetwork network;
  PpoLossSetting loss;
  FusedMinibatch batch;
  std::int32_t slices = 1;  // of batch.partial_gradients; each has a block for every stack

  // Where in a block's shared memory, in floats, all as [unit][row]: observations; derivatives by the policy's outputs,
  // by the value and by the log standard deviations; each layer's activations, which its delta replaces.
  static constexpr std::int32_t kHeadAt = E::kObservationSize * kUnitFloats;
  static constexpr std::int32_t kValueAt = kHeadAt + kHeadSize * kUnitFloats;
  static constexpr std::int32_t kLogStdAt = kValueAt + kUnitFloats;
  static constexpr std::int32_t kLayersAt = kLogStdAt + kHeadSize * kUnitFloats;
  static_assert((kLayersAt + 2 * kLayerFloats) * sizeof(float) <= kResidentBlockBytes);

  std::size_t shared_bytes() const { return area(kLayersAt + network.layers * kLayerFloats, sizeof(float)); }

  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void run(Block& block) const {
    auto* const shared = static_cast<float*>(block.shared());
    block.phase([&](const ThreadIndex& index, Own&) { clear_gradient(index); });
    PRL_DEVICE_ROLLED
    for (std::int32_t first = 0; first * kBlockRows < batch.size; first += slices) {
      block.phase([&](const ThreadIndex& index, Own&) { load(index, position_of(index, first), shared); });
      PRL_DEVICE_ROLLED
      for (std::int32_t l = 0; l < network.layers; ++l) {
        block.phase([&](const ThreadIndex& index, Own&) { forward(index, l, shared); });
      }
      block.phase([&](const ThreadIndex& index, Own&) { derive_outputs(index, position_of(index, first), shared); });
      block.phase([&](const ThreadIndex& index, Own&) { add_head_gradients(index, shared); });
      block.phase([&](const ThreadIndex& index, Own&) { derive_last_layer(index, shared); });
      PRL_DEVICE_ROLLED
      for (std::int32_t l = network.layers - 1; l > 0; --l) {
        block.phase([&](const ThreadIndex& index, Own&) {
          add_square_gradient(index.thread, layer_of(index, l), activations(shared, l - 1), activations(shared, l),
                              partial(index));
        });
        block.phase([&](const ThreadIndex& index, Own&) { derive_layer_below(index, l, shared); });
      }
      block.phase([&](const ThreadIndex& index, Own&) {
        add_thin_gradient<E::kObservationSize, kRolloutWidth>(index.thread, layer_of(index, 0), shared,
                                                              activations(shared, 0), partial(index));
      });
    }
  }

 private:
  PRL_HOST_DEVICE static float* activations(float* shared, std::int32_t l) {
    return shared + kLayersAt + l * kLayerFloats;
  }
  PRL_HOST_DEVICE bool has_policy(const ThreadIndex& index) const { return stack_of(index) == 0; }
  PRL_HOST_DEVICE bool has_value(const ThreadIndex& index) const {
    return stack_of(index) == 1 || network.shared_trunk;
  }
  PRL_HOST_DEVICE std::int32_t stack_of(const ThreadIndex& index) const {
    return network.shared_trunk ? 0 : index.block % 2;
  }
  PRL_HOST_DEVICE std::int32_t slice_of(const ThreadIndex& index) const {
    return network.shared_trunk ? index.block : index.block / 2;
  }
  // Of the thread's row in the minibatch. The last tiles reach beyond its end.
  PRL_HOST_DEVICE std::int32_t position_of(const ThreadIndex& index, std::int32_t first_tile) const {
    return (first_tile + slice_of(index)) * kBlockRows + index.thread;
  }
  PRL_HOST_DEVICE const DenseLayer& layer_of(const ThreadIndex& index, std::int32_t l) const {
    return network.stacks[static_cast<std::size_t>(stack_of(index))][static_cast<std::size_t>(l)];
  }
  PRL_HOST_DEVICE const float* weights_of(const DenseLayer& layer) const {
    return batch.parameters + layer.weight_offset;
  }
  PRL_HOST_DEVICE float* partial(const ThreadIndex& index) const {
    return batch.partial_gradients +
           static_cast<std::size_t>(slice_of(index)) * partial_sum_floats(network.parameter_count);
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

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void clear_gradient(const ThreadIndex& index) const {
    for (auto p = static_cast<std::size_t>(index.thread); p < network.parameter_count; p += kRolloutThreads) {
      if (stack_of_parameter(p) == stack_of(index)) partial(index)[p] = 0.0F;
    }
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void load(const ThreadIndex& index, std::int32_t position, float* shared) const {
    if (index.thread >= kBlockRows) return;
    const bool active = position < batch.size;
    const auto row = static_cast<std::size_t>(active ? batch.rows[position] : 0);
    std::array<float, E::kObservationSize> observation;
    for (std::size_t k = 0; k < observation.size(); ++k) {
      observation[k] = batch.segment.observations[row * observation.size() + k];
    }
    float* const to = shared + index.thread;
    for (std::size_t k = 0; k < observation.size(); ++k) to[k * kUnitFloats] = active ? observation[k] : 0.0F;
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void forward(const ThreadIndex& index, std::int32_t l, float* shared) const {
    const float* inputs = l == 0 ? shared : activations(shared, l - 1);
    const auto stack = static_cast<std::size_t>(stack_of(index));
    const DenseTile tile = hidden_tile<E::kObservationSize>(network, stack, l, batch.parameters, inputs, index.thread);
    store_tile(tile, index.thread, activations(shared, l));
  }

  // Of the thread's own row: the heads' outputs, and the loss's derivatives by them.
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void derive_outputs(const ThreadIndex& index, std::int32_t position,
                                                        float* shared) const {
    if (index.thread >= kBlockRows) return;
    std::array<float, kHeadSize> d_head{};
    std::array<float, kHeadSize> d_log_std{};
    float d_value = 0.0F;
    const float* hidden = activations(shared, network.layers - 1) + index.thread;
    if (has_policy(index) && position < batch.size) derive_policy(hidden, position, d_head, d_log_std);
    if (has_value(index) && position < batch.size) d_value = derive_value(hidden, position);
    float* const own = shared + index.thread;
    for (std::size_t j = 0; j < kHeadSize; ++j) {
      own[kHeadAt + j * kUnitFloats] = d_head[j];
      own[kLogStdAt + j * kUnitFloats] = d_log_std[j];
    }
    own[kValueAt] = d_value;
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void derive_last_layer(const ThreadIndex& index, float* shared) const {
    DenseTile tile{};
    if (has_policy(index)) {
      add_head_derivative<kHeadSize>(index.thread, weights_of(network.policy_head), shared + kHeadAt, tile);
    }
    if (has_value(index)) add_head_derivative<1>(index.thread, weights_of(network.value_head), shared + kValueAt, tile);
    store_delta(network.activation, index.thread, tile, activations(shared, network.layers - 1));
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void derive_layer_below(const ThreadIndex& index, std::int32_t l,
                                                            float* shared) const {
    DenseTile tile = square_derivative(index.thread, weights_of(layer_of(index, l)), activations(shared, l));
    store_delta(network.activation, index.thread, tile, activations(shared, l - 1));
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

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void add_head_gradients(const ThreadIndex& index, float* shared) const {
    const float* hidden = activations(shared, network.layers - 1);
    float* const gradient = partial(index);
    if (has_policy(index)) {
      add_thin_gradient<kRolloutWidth, kHeadSize>(index.thread, network.policy_head, hidden, shared + kHeadAt,
                                                  gradient);
      if constexpr (!E::kDiscrete) {
        add_bias_gradient(index.thread, kHeadSize, shared + kLogStdAt, gradient + network.log_std_offset);
      }
    }
    if (has_value(index)) {
      add_thin_gradient<kRolloutWidth, 1>(index.thread, network.value_head, hidden, shared + kValueAt, gradient);
    }
  }
};

}  // namespace prl
