#include "core/policies/network_layout.hpp"

#include <algorithm>
#include <functional>
#include <numeric>
#include <stdexcept>
#include <utility>

#include "core/numerics/aligned_buffer.hpp"

namespace prl {
namespace {

DenseLayer place_layer(int inputs, int outputs, std::size_t& next) {
  if (inputs < 1 || outputs < 1) {
    throw std::invalid_argument("network layers need at least one input and one output: give positive sizes");
  }
  DenseLayer layer{inputs, outputs, next, 0};
  layer.bias_offset = next + layer.weight_count();
  next = layer.bias_offset + static_cast<std::size_t>(outputs);
  return layer;
}

std::vector<DenseLayer> place_stack(int inputs, const std::vector<int>& widths, std::size_t& next) {
  std::vector<DenseLayer> stack;
  for (const int width : widths) {
    stack.push_back(place_layer(inputs, width, next));
    inputs = width;
  }
  return stack;
}

struct Filters {
  int count;
  int kernel;
  int stride;
};

// Mnih et al., "Human-level control through deep reinforcement learning" (Nature 518, 2015). For images that are too small
// for it, the one layer of Young and Tian, "MinAtar" (2019).
std::vector<Filters> filters_for(const ImageShape& image) {
  constexpr int kSmallestSide = 36;
  const int side = std::min(image.height(), image.width());
  if (side < kSmallestSide) return {{16, std::min(3, side), 1}};
  return {{32, 8, 4}, {64, 4, 2}, {64, 3, 1}};
}

void check_image(const NetworkSpec& spec) {
  constexpr double kMostPixels = 1 << 26;
  const std::vector<int>& shape = spec.image.shape;
  const bool sound = shape.size() >= (spec.image.channels_last ? 3U : 2U) && std::ranges::min(shape) >= 1 &&
                     std::accumulate(shape.begin(), shape.end(), 1.0, std::multiplies<>()) <= kMostPixels;
  if (!sound || (spec.image.bytes() + 3) / sizeof(float) != area(spec.observation_size, 1)) {
    throw std::invalid_argument("the image's shape does not fit the observation");
  }
  if (spec.normalise_observations) {
    throw std::invalid_argument("pixels are scaled to [0, 1], not normalised: give --normalise-observations false");
  }
  if (spec.sde || spec.squashed || spec.agents > 0) {
    throw std::invalid_argument("images need the plain policy of a single agent");
  }
}

std::vector<Convolution> place_convolutions(const NetworkSpec& spec, std::size_t& next) {
  check_image(spec);
  std::vector<Convolution> convolutions;
  int channels = spec.image.channels();
  int height = spec.image.height();
  int width = spec.image.width();
  for (const auto& [count, kernel, stride] : filters_for(spec.image)) {
    height = (height - kernel) / stride + 1;
    width = (width - kernel) / stride + 1;
    convolutions.push_back(
        {channels, kernel, stride, area(count, height * width), place_layer(channels * kernel * kernel, count, next)});
    channels = count;
  }
  return convolutions;
}

}  // namespace

NetworkLayout::NetworkLayout(NetworkSpec network) : spec(std::move(network)) {
  if (spec.hidden.empty()) throw std::invalid_argument("a network needs at least one hidden layer: give its width");
  std::size_t next = 0;
  if (spec.agents < 0 || spec.agents * (4.0 + spec.observation_size + spec.head_size) > 1e9) {
    throw std::invalid_argument("the agents' observations together are too large");
  }
  if (spec.central_critic && spec.shared_trunk) {
    throw std::invalid_argument("a centralised critic has other inputs than the policy: give --trunk separate");
  }
  if ((spec.sde || spec.squashed) && (spec.action_kind != ActionKind::kContinuous || spec.agents > 0)) {
    throw std::invalid_argument(
        "state-dependent exploration needs the continuous actions of a single agent: give --sde false");
  }
  if (spec.squashed &&
      (std::ssize(spec.action_low) != spec.head_size || std::ssize(spec.action_high) != spec.head_size)) {
    throw std::invalid_argument("a squashed policy needs the bounds of every action");
  }
  const int features = spec.hidden.back();
  if (spec.image) convolutions = place_convolutions(spec, next);
  const int inputs = spec.image ? static_cast<int>(convolutions.back().activations) : spec.observation_size;
  stacks.push_back(place_stack(inputs, spec.hidden, next));
  if (!spec.shared_trunk && !spec.squashed)
    stacks.push_back(place_stack(spec.image ? inputs : spec.value_inputs(), spec.hidden, next));
  // Without gSDE, a squashed policy's head has the means and then the log standard deviations.
  const bool head_has_log_std = spec.squashed && !spec.sde;
  policy_head = place_layer(features, (head_has_log_std ? 2 : 1) * spec.head_size, next);
  if (!spec.squashed) value_head = place_layer(features, 1, next);
  log_std_offset = next;
  if (spec.action_kind == ActionKind::kContinuous && !head_has_log_std)
    log_std_count = area(spec.sde ? features : 1, spec.head_size);
  next += log_std_count;
  buffers.features = static_cast<std::size_t>(spec.normalise_observations ? spec.observation_size : 0) +
                     (spec.normalise_rewards ? 1 : 0);
  // Parameters that are shared without locks are written in pairs (core/numerics/relaxed_floats.hpp).
  buffers.offset = buffers.features > 0 ? next + next % 2 : next;
  parameter_count = acting_count = next = buffers.offset + buffers.size();
  if (!spec.squashed) return;
  log_temperature_offset = next++;
  for (int critic = 0; critic < 2; ++critic) {
    next = round_up_to_cache_line(next * sizeof(float)) / sizeof(float);
    std::vector<DenseLayer> hidden = place_stack(spec.observation_size + spec.head_size, spec.hidden, next);
    critics.push_back({std::move(hidden), place_layer(features, 1, next)});
  }
  parameter_count = next;
}

int NetworkLayout::network_of(std::size_t parameter) const {
  if (spec.squashed) return parameter > log_temperature_offset ? 1 : 0;
  if (spec.shared_trunk) return 0;
  const bool in_stack =
      parameter >= stacks[value_stack()].front().weight_offset && parameter < policy_head.weight_offset;
  const bool in_head = parameter >= value_head.weight_offset && parameter < log_std_offset;
  return in_stack || in_head ? 1 : 0;
}

int NetworkLayout::widest_layer() const { return *std::max_element(spec.hidden.begin(), spec.hidden.end()); }

}  // namespace prl
