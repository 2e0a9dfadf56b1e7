#include "algorithms/tensor/tensor_network.hpp"

#include <algorithm>
#include <cstdint>

#include "algorithms/tensor/tensor_device.hpp"
#include "algorithms/tensor/tensor_policy.hpp"

namespace prl {

void copy_out(CopyPurpose purpose, const torch::Tensor& tensor, float* target) {
  if (target != nullptr) counted_copy(purpose, tensor.detach(), view_of(target, tensor.sizes()));
}

void copy_gradients(const std::vector<TensorNetwork::Layer>& layers, float* gradient) {
  std::vector<torch::Tensor> parts;
  std::vector<std::int64_t> sizes;
  for (const TensorNetwork::Layer& layer : layers) {
    parts.insert(parts.end(), {layer.weight.grad().flatten(), layer.bias.grad()});
    sizes.insert(sizes.end(), {layer.weight.numel(), layer.bias.numel()});
  }
  if (parts.front().is_cuda()) {
    parts = moved_to(CopyPurpose::kGradients, torch::cat(parts), torch::kCPU).split_with_sizes(sizes);
  }
  auto part = parts.begin();
  for (const TensorNetwork::Layer& layer : layers) {
    copy_out(*part++, gradient + layer.place.weight_offset);
    copy_out(*part++, gradient + layer.place.bias_offset);
  }
}

TensorNetwork::TensorNetwork(const NetworkLayout& layout, const float* parameters, torch::Device device)
    : layout_(&layout), device_(device) {
  const auto add = [&](const DenseLayer& layer) {
    layers_.push_back(
        {layer, view_of(parameters + layer.weight_offset, {layer.inputs, layer.outputs}, device).requires_grad_(),
         view_of(parameters + layer.bias_offset, {layer.outputs}, device).requires_grad_()});
  };
  for (const auto& [channels, kernel, stride, activations, filters] : layout.convolutions) {
    layers_.push_back({filters,
                       view_of(parameters + filters.weight_offset, {filters.outputs, channels, kernel, kernel}, device)
                           .requires_grad_(),
                       view_of(parameters + filters.bias_offset, {filters.outputs}, device).requires_grad_()});
  }
  for (const auto& stack : layout.stacks) {
    for (const DenseLayer& layer : stack) add(layer);
  }
  for (const auto& branch : layout.branches) {
    for (const DenseLayer& layer : branch) add(layer);
  }
  for (const LstmLayer& core : layout.cores) {
    add(core.input);
    add(core.hidden);
  }
  add(layout.policy_head);
  add(layout.value_head);
  if (layout.log_std_count == 0) return;
  const auto deviations = static_cast<std::int64_t>(layout.log_std_count);
  log_std_ = view_of(parameters + layout.log_std_offset, {deviations}, device).requires_grad_();
}

void TensorNetwork::differentiate(const torch::Tensor& loss, const torch::Tensor& gradient) const {
  std::vector<Layer> in_order = layers_;
  std::ranges::sort(in_order, {}, [](const Layer& layer) { return layer.place.weight_offset; });
  std::vector<torch::Tensor> leaves;
  for (const Layer& layer : in_order) leaves.insert(leaves.end(), {layer.weight, layer.bias});
  if (log_std_.defined()) leaves.push_back(log_std_);
  std::vector<torch::Tensor> parts = torch::autograd::grad({loss}, leaves, {}, false, false, /*allow_unused=*/true);
  for (std::size_t i = 0; i < parts.size(); ++i) {
    parts[i] = parts[i].defined() ? parts[i].flatten() : torch::zeros({leaves[i].numel()}, gradient.options());
  }
  torch::Tensor trainable =
      gradient.narrow(0, 0, static_cast<std::int64_t>(layout_->log_std_offset + layout_->log_std_count));
  torch::cat_out(trainable, parts);
}

torch::Tensor TensorNetwork::apply(const Layer& layer, const torch::Tensor& x) const {
  return torch::addmm(layer.bias, x, layer.weight);
}

torch::Tensor TensorNetwork::convolve(const torch::Tensor& pixels, std::size_t first_layer, std::size_t layers) const {
  torch::Tensor x = pixels.to(torch::kFloat32).mul_(1.0 / 255.0);
  for (std::size_t l = first_layer; l < first_layer + layers; ++l) {
    x = torch::conv2d(x, layers_[l].weight, layers_[l].bias, layout_->convolutions[l].stride).relu_();
  }
  return x.flatten(1);
}

torch::Tensor TensorNetwork::inputs(const float* observations, int rows) const {
  const torch::Tensor on_host = view_of(observations, {rows, layout_->spec.observation_size});
  return inputs(moved_to(CopyPurpose::kTrajectories, on_host, device_));
}

torch::Tensor TensorNetwork::inputs(const torch::Tensor& observations) const {
  const NetworkSpec& spec = layout_->spec;
  if (!spec.image) return observations;
  const auto rows = static_cast<int>(observations.size(0));
  // So many Atari images and their activations fit a CPU's cache.
  constexpr int kImagesAtOnce = 32;
  const auto joined = [](const std::vector<torch::Tensor>& parts, int axis) {
    return parts.size() == 1 ? parts.front() : torch::cat(parts, axis);
  };
  std::vector<torch::Tensor> features;
  std::size_t first_layer = 0;
  for (const Field& image : layout_->fields.images) {
    const std::size_t layers = area(layout_->convolutions_of_image[features.size()], 1);
    const torch::Tensor pixels = observations.view(torch::kUInt8)
                                     .narrow(1, static_cast<std::int64_t>(image.offset), image.size())
                                     .unflatten(1, {image.shape[0], image.shape[1], image.shape[2]});
    std::vector<torch::Tensor> parts;
    for (const torch::Tensor& part : pixels.split(device_.is_cuda() ? std::max(1, rows) : kImagesAtOnce)) {
      parts.push_back(convolve(part, first_layer, layers));
    }
    features.push_back(joined(parts, 0));
    first_layer += layers;
  }
  if (const int size = spec.vector_size(); size > 0)
    features.push_back(observations.narrow(1, spec.observation_size - size, size));
  return joined(features, 1);
}

torch::Tensor TensorNetwork::run_core(std::size_t stack, const torch::Tensor& inputs,
                                      const Sequences& sequences) const {
  const int width = layout_->cores[stack].width();
  const Layer* const core = &layers_[layers_.size() - 2 - 2 * (layout_->cores.size() - stack)];
  int longest = 0;
  for (int s = 0; s < sequences.count(); ++s) longest = std::max(longest, sequences.length(s));
  if (longest == 0) return torch::cat({apply(core[0], inputs), apply(core[1], inputs)}, 1).narrow(1, 0, 2L * width);
  // [step][sequence]. A sequence that is over takes row 0, and nobody reads what comes of that.
  std::vector<std::int64_t> rows(area(longest, sequences.count()));
  std::vector<float> goes_on(rows.size());
  std::vector<std::int64_t> places;
  for (int s = 0; s < sequences.count(); ++s) {
    for (int t = 0; t < sequences.length(s); ++t) {
      const std::size_t place = area(t, sequences.count()) + area(s, 1);
      rows[place] = sequences.begin(s) + t;
      goes_on[place] = sequences.ends_episode(sequences.begin(s) + t) ? 0.0F : 1.0F;
      places.push_back(static_cast<std::int64_t>(place));
    }
  }
  const auto on_device = [this](const torch::Tensor& tensor) {
    return moved_to(CopyPurpose::kTrajectories, tensor, device_);
  };
  const auto by_step = [&](const torch::Tensor& all) {
    return on_device(all).view({longest, sequences.count(), -1}).unbind();
  };
  const std::vector<torch::Tensor> kept = by_step(torch::tensor(goes_on));
  torch::Tensor state = on_device(view_of(sequences.first_state(0), {sequences.count(), layout_->spec.state_size()})
                                      .narrow(1, static_cast<std::int64_t>(stack) * 2 * width, 2L * width));
  std::vector<torch::Tensor> states;
  for (const torch::Tensor& of_inputs :
       by_step(apply(core[0], inputs).index_select(0, on_device(torch::tensor(rows))))) {
    const std::vector<torch::Tensor> before = state.chunk(2, 1);
    const std::vector<torch::Tensor> gates = (of_inputs + apply(core[1], before[0])).chunk(4, 1);
    const torch::Tensor c = gates[1].sigmoid() * before[1] + gates[0].sigmoid() * gates[2].tanh();
    states.push_back(torch::cat({gates[3].sigmoid() * c.tanh(), c}, 1));
    state = states.back() * kept[states.size() - 1];
  }
  return torch::cat(states).index_select(0, on_device(torch::tensor(places)));
}

torch::Tensor TensorNetwork::run_layers(const std::vector<DenseLayer>& own, torch::Tensor x) const {
  for (const DenseLayer& layer : own) {
    const auto is_it = [&layer](const Layer& one) { return one.place.weight_offset == layer.weight_offset; };
    x = apply(*std::ranges::find_if(layers_, is_it), x);
    x = layout_->spec.activation == Activation::kTanh ? torch::tanh(x) : torch::relu(x);
  }
  return x;
}

TensorNetwork::Outputs TensorNetwork::forward(const torch::Tensor& observations, const Sequences* sequences) const {
  std::vector<torch::Tensor> features;
  std::vector<torch::Tensor> states;
  for (std::size_t stack = 0; stack < layout_->stacks.size(); ++stack) {
    // The policy of a centralised critic sees only the agent's own observation, which comes first.
    const bool own_only = layout_->spec.central_critic && stack == 0;
    const torch::Tensor seen = own_only ? observations.narrow(1, 0, layout_->spec.observation_size) : observations;
    features.push_back(run_layers(layout_->stacks[stack], seen));
    if (sequences == nullptr) continue;
    states.push_back(run_core(stack, features.back(), *sequences));
    features.back() = states.back().narrow(1, 0, layout_->cores[stack].width());
  }
  const torch::Tensor policy_features = run_layers(layout_->branches[0], features.front());
  return {apply(policy_head(), policy_features), apply(value_head(), run_layers(layout_->branches[1], features.back())),
          states.empty() ? torch::Tensor() : torch::cat(states, 1).detach(), log_stds(policy_features)};
}

// On-policy algorithms hold the features constant (algorithms/networks/policy_deviations.hpp).
torch::Tensor TensorNetwork::log_stds(const torch::Tensor& features) const {
  if (!layout_->spec.sde) return log_std_;
  return state_dependent_log_stds(features.detach(), log_std_.view({-1, layout_->spec.head_size}));
}

torch::Tensor TensorNetwork::heads(const torch::Tensor& observations) const {
  return apply(policy_head(), run_layers(layout_->branches[0], run_layers(layout_->stacks.front(), observations)));
}

torch::Tensor TensorNetwork::values(const torch::Tensor& observations) const {
  return apply(value_head(), run_layers(layout_->branches[1], run_layers(layout_->stacks.back(), observations)));
}

}  // namespace prl
