// How gradients are computed: own kernels with the backward pass written out, or LibTorch's autograd.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "algorithms/networks/differentiable_network.hpp"
#include "algorithms/setting_field.hpp"

namespace prl {

enum class Backpropagation { kFlat, kAutograd };

inline SettingField backpropagation_field(Backpropagation& value) {
  return choice_field("backpropagation", value, {"flat", "autograd"}, "own kernels, or LibTorch's autograd");
}

// Whether make_network() takes prl's own kernels, and not LibTorch or a user's module.
inline bool has_own_kernels(Backpropagation kind, const NetworkSpec& spec) {
  return spec.module == nullptr && kind == Backpropagation::kFlat && spec.device == Device::kCpu;
}

// The network that computes gradients in this way, for up to `max_rows` rows. A GPU always takes autograd.
std::unique_ptr<DifferentiableNetwork> make_network(Backpropagation kind, const NetworkLayout& layout, int max_rows);

}  // namespace prl
