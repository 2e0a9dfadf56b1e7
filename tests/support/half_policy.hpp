// The policy of device/networks/wide_forward.hpp and its rollouts, written a number at a time from the equations: what the
// kernel's bodies are held against, bit by bit.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/environment.hpp"
#include "core/numerics/float_math.hpp"
#include "core/numerics/random.hpp"
#include "core/policies/action_distribution.hpp"
#include "core/policies/network_layout.hpp"
#include "core/rollouts/episode_end.hpp"
#include "core/rollouts/time_major_segment.hpp"

namespace prl::test {

// The nearest number that half precision has, ties to even, beyond its range the largest.
inline float nearest_half(float x) {
  if (std::isnan(x)) return x;
  const double magnitude = std::abs(static_cast<double>(x));
  const double spacing = std::ldexp(1.0, magnitude < 0x1p-14 ? -24 : std::ilogb(magnitude) - 10);
  const double rounded = std::min(std::nearbyint(magnitude / spacing) * spacing, 65504.0);
  return static_cast<float>(std::copysign(rounded, static_cast<double>(x)));
}

class HalfPolicy {
 public:
  HalfPolicy(const NetworkLayout& layout, const float* parameters) : layout_(layout), parameters_(parameters) {
    for (std::size_t p = 0; p < layout.parameter_count; ++p) rounded_.push_back(nearest_half(parameters[p]));
  }

  std::vector<float> head(const float* observation) const {
    return product(layout_.policy_head, hidden(0, observation));
  }
  float value(const float* observation) const {
    return product(layout_.value_head, hidden(layout_.value_stack(), observation))[0];
  }
  const float* log_std() const { return parameters_ + layout_.log_std_offset; }

 private:
  // Of inputs that are rounded, added to `sums`.
  void add_product(const DenseLayer& layer, const std::vector<float>& inputs, std::vector<float>& sums) const {
    for (std::size_t k = 0; k < inputs.size(); ++k) {
      for (std::size_t j = 0; j < sums.size(); ++j) {
        sums[j] += inputs[k] * rounded_[layer.weight_offset + k * sums.size() + j];
      }
    }
  }
  std::vector<float> biases(const DenseLayer& layer) const {
    return {parameters_ + layer.bias_offset, parameters_ + layer.bias_offset + layer.outputs};
  }
  std::vector<float> product(const DenseLayer& layer, const std::vector<float>& inputs) const {
    std::vector<float> sums = biases(layer);
    add_product(layer, inputs, sums);
    return sums;
  }
  std::vector<float> activated(const std::vector<float>& sums) const {
    std::vector<float> outputs;
    for (const float x : sums) {
      outputs.push_back(
          nearest_half(layout_.spec.activation == Activation::kTanh ? fast_tanh(x) : (x > 0.0F ? x : 0.0F)));
    }
    return outputs;
  }

  std::vector<float> hidden(std::size_t stack, const float* observation) const {
    std::vector<float> inputs, left_out;
    for (int k = 0; k < layout_.spec.observation_size; ++k) {
      inputs.push_back(nearest_half(observation[k]));
      left_out.push_back(nearest_half(observation[k] - inputs.back()));
    }
    const auto& layers = layout_.stacks[stack];
    std::vector<float> sums = product(layers[0], inputs);
    add_product(layers[0], left_out, sums);
    inputs = activated(sums);
    for (std::size_t l = 1; l < layers.size(); ++l) inputs = activated(product(layers[l], inputs));
    return inputs;
  }

  NetworkLayout layout_;
  const float* parameters_;
  std::vector<float> rounded_;
};

// Environments 0 to N - 1 of a run, one after the other through each segment.
template <Environment E>
class HalfRollout {
 public:
  HalfRollout(std::uint64_t seed, int environments) : seed_(seed), states_(static_cast<std::size_t>(environments)) {
    for (std::size_t i = 0; i < states_.size(); ++i) begin_episode(i, 0);
  }

  void collect(const HalfPolicy& policy, const TimeMajorSegment& out) {
    for (std::size_t i = 0; i < states_.size(); ++i) {
      for (std::int32_t t = 0; t < out.steps; ++t) step(policy, i, t, out);
    }
    steps_ += static_cast<std::uint64_t>(out.steps);
  }

 private:
  struct Episode {
    typename E::State state;
    int elapsed = 0;
  };

  void begin_episode(std::size_t i, std::uint64_t step) {
    Rng rng(seed_, RandomPurpose::kReset, static_cast<std::uint32_t>(i), step);
    E::reset(states_[i].state, rng);
    states_[i].elapsed = 0;
  }

  void step(const HalfPolicy& policy, std::size_t i, std::int32_t t, const TimeMajorSegment& out) {
    Episode& now = states_[i];
    const std::size_t row = static_cast<std::size_t>(t) * states_.size() + i;
    float* observation = out.observations + row * E::kObservationSize;
    float* action = out.actions + row * E::kActionSize;
    E::observe(now.state, observation);
    const std::vector<float> head = policy.head(observation);
    Rng rng(seed_, RandomPurpose::kAction, static_cast<std::uint32_t>(i), steps_ + static_cast<std::uint64_t>(t));
    if constexpr (E::kDiscrete) {
      const int chosen = sample_categorical(head.data(), E::kActionCount, rng);
      action[0] = static_cast<float>(chosen);
      out.log_probs[row] = categorical_log_prob(head.data(), E::kActionCount, chosen);
    } else {
      sample_gaussian(head.data(), policy.log_std(), E::kActionSize, rng, action);
      out.log_probs[row] = gaussian_log_prob(head.data(), policy.log_std(), action, E::kActionSize);
    }
    out.values[row] = policy.value(observation);
    const typename E::Outcome outcome = E::step(now.state, action);
    const bool truncated = ++now.elapsed == E::kTimeLimit;
    out.rewards[row] = outcome.reward;
    out.ends[row] = static_cast<std::uint8_t>((outcome.terminated ? kTerminated : 0) | (truncated ? kTruncated : 0));
    const bool cut = !outcome.terminated && (truncated || t == out.steps - 1);
    std::array<float, E::kObservationSize> next;
    E::observe(now.state, next.data());
    out.bootstrap[row] = cut ? policy.value(next.data()) : 0.0F;
    if (out.ends[row] != 0) begin_episode(i, steps_ + static_cast<std::uint64_t>(t) + 1);
  }

  std::uint64_t seed_;
  std::uint64_t steps_ = 0;
  std::vector<Episode> states_;
};

}  // namespace prl::test
