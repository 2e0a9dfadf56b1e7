#include "algorithms/tensor/tensor_network.hpp"

#include <cstdint>

namespace prl {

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
  add(layout.policy_head);
  add(layout.value_head);
  if (layout.log_std_count == 0) return;
  const auto deviations = static_cast<std::int64_t>(layout.log_std_count);
  log_std_ = view_of(parameters + layout.log_std_offset, {deviations}, device).requires_grad_();
}

void TensorNetwork::accumulate_in(float* gradient) {
  for (Layer& layer : layers_) {
    layer.weight.mutable_grad() = view_of(gradient + layer.place.weight_offset, layer.weight.sizes(), device_);
    layer.bias.mutable_grad() = view_of(gradient + layer.place.bias_offset, layer.bias.sizes(), device_);
  }
  if (log_std_.defined())
    log_std_.mutable_grad() = view_of(gradient + layout_->log_std_offset, log_std_.sizes(), device_);
}

torch::Tensor TensorNetwork::apply(const Layer& layer, const torch::Tensor& x) const {
  return torch::addmm(layer.bias, x, layer.weight);
}

torch::Tensor TensorNetwork::convolve(const torch::Tensor& pixels) const {
  torch::Tensor x = pixels.to(device_).to(torch::kFloat32).mul_(1.0 / 255.0);
  for (std::size_t l = 0; l < layout_->convolutions.size(); ++l) {
    x = torch::conv2d(x, layers_[l].weight, layers_[l].bias, layout_->convolutions[l].stride).relu_();
  }
  return x.flatten(1);
}

torch::Tensor TensorNetwork::inputs(const float* observations, int rows) const {
  const NetworkSpec& spec = layout_->spec;
  const torch::Tensor all = view_of(observations, {rows, spec.observation_size});
  if (!spec.image) return all.to(device_);
  const torch::Tensor pixels = all.view(torch::kUInt8)
                                   .narrow(1, 0, static_cast<std::int64_t>(spec.image.bytes()))
                                   .unflatten(1, {spec.image.channels(), spec.image.height(), spec.image.width()});
  // So many Atari images and their activations fit a CPU's cache.
  constexpr int kImagesAtOnce = 32;
  if (device_.is_cuda() || rows <= kImagesAtOnce) return convolve(pixels);
  std::vector<torch::Tensor> parts;
  for (const torch::Tensor& part : pixels.split(kImagesAtOnce)) parts.push_back(convolve(part));
  return torch::cat(parts);
}

torch::Tensor TensorNetwork::run_stack(std::size_t stack, torch::Tensor x) const {
  const std::size_t depth = layout_->spec.hidden.size();
  for (std::size_t l = 0; l < depth; ++l) {
    x = apply(layers_[layout_->convolutions.size() + stack * depth + l], x);
    x = layout_->spec.activation == Activation::kTanh ? torch::tanh(x) : torch::relu(x);
  }
  return x;
}

TensorNetwork::Outputs TensorNetwork::forward(const torch::Tensor& observations) const {
  const torch::Tensor policy = run_stack(0, observations);
  const torch::Tensor value = layout_->spec.shared_trunk ? policy : run_stack(layout_->value_stack(), observations);
  return {apply(policy_head(), policy), apply(value_head(), value)};
}

torch::Tensor TensorNetwork::values(const torch::Tensor& observations) const {
  return apply(value_head(), run_stack(layout_->value_stack(), observations));
}

}  // namespace prl
