#include "algorithms/networks/initialisation.hpp"

#include <algorithm>
#include <cmath>
#include <vector>

#include "algorithms/networks/orthogonal.hpp"
#include "core/numerics/random.hpp"
#include "core/numerics/transpose.hpp"
#include "core/policies/network_module.hpp"

namespace prl {
namespace {

void initialise_layer(const DenseLayer& layer, float gain, std::uint64_t seed, std::uint32_t layer_index,
                      std::span<float> parameters, const std::function<void()>& watch) {
  const auto weights = parameters.subspan(layer.weight_offset, layer.weight_count());
  Rng rng(seed, RandomPurpose::kInitialisation, layer_index, 0);
  for (float& weight : weights) weight = rng.normal();
  make_orthogonal(weights, layer.inputs, layer.outputs, watch);
  for (float& weight : weights) weight *= gain;
  std::fill_n(parameters.begin() + static_cast<std::ptrdiff_t>(layer.bias_offset), layer.outputs, 0.0F);
}

// Weights and biases uniform within 1 / sqrt(inputs).
void initialise_uniformly(const DenseLayer& layer, std::uint64_t seed, std::uint32_t layer_index,
                          std::span<float> parameters) {
  const float bound = 1.0F / std::sqrt(static_cast<float>(layer.inputs));
  Rng rng(seed, RandomPurpose::kInitialisation, layer_index, 0);
  const std::size_t count = layer.weight_count() + static_cast<std::size_t>(layer.outputs);
  for (float& value : parameters.subspan(layer.weight_offset, count)) value = rng.uniform(-bound, bound);
}

void initialise_layers(const NetworkLayout& layout, std::uint64_t seed, std::span<float> parameters,
                       const std::function<void()>& watch) {
  std::uint32_t index = 0;
  const auto initialise = [&](const DenseLayer& layer, float gain) {
    if (layout.spec.uniform_initialisation) return initialise_uniformly(layer, seed, index++, parameters);
    initialise_layer(layer, gain, seed, index++, parameters, watch);
  };
  for (const Convolution& convolution : layout.convolutions) {
    const DenseLayer& filters = convolution.filters;
    initialise(filters, std::sqrt(2.0F));
    // Each filter's weights lie together.
    const std::span<float> weights = parameters.subspan(filters.weight_offset, filters.weight_count());
    const std::vector<float> by_input(weights.begin(), weights.end());
    transpose(by_input.data(), filters.inputs, filters.outputs, weights.data());
  }
  for (const auto& stack : layout.stacks) {
    for (const DenseLayer& layer : stack) initialise(layer, std::sqrt(2.0F));
  }
  for (const auto& branch : layout.branches) {
    for (const DenseLayer& layer : branch) initialise(layer, std::sqrt(2.0F));
  }
  initialise(layout.policy_head, 0.01F);
  if (layout.critics.empty()) initialise(layout.value_head, 1.0F);
  for (const LstmLayer& core : layout.cores) {
    initialise(core.input, 1.0F);
    initialise(core.hidden, 1.0F);
  }
  for (const MlpLayout& critic : layout.critics) {
    for (const DenseLayer& layer : critic.hidden) initialise(layer, std::sqrt(2.0F));
    initialise(critic.head, 1.0F);
  }
}

}  // namespace

void initialise_parameters(const NetworkLayout& layout, std::uint64_t seed, std::span<float> parameters,
                           const std::function<void()>& watch) {
  std::fill_n(parameters.begin(), layout.parameter_count, 0.0F);
  if (layout.spec.is_table()) return;
  if (layout.spec.module != nullptr) {
    std::ranges::copy(layout.spec.module->initial_parameters(), parameters.begin());
  } else {
    initialise_layers(layout, seed, parameters, watch);
  }
  std::fill_n(parameters.data() + layout.log_std_offset, layout.log_std_count, layout.spec.initial_log_std);
  // No samples yet, means of 0 and variances of 1.
  std::fill_n(parameters.data() + layout.acting_count - layout.buffers.features, layout.buffers.features, 1.0F);
}

}  // namespace prl
