#include "algorithms/tensor/tensor_mlp.hpp"

namespace prl {
namespace {

TensorNetwork::Layer layer_in(const torch::Tensor& flat, const DenseLayer& place) {
  const auto* const first = flat.const_data_ptr<float>();
  return {place, view_of(first + place.weight_offset, {place.inputs, place.outputs}, flat.device()),
          view_of(first + place.bias_offset, {place.outputs}, flat.device())};
}

}  // namespace

TensorMlp::TensorMlp(const MlpLayout& layout, Activation activation, const torch::Tensor& parameters,
                     const torch::Tensor& gradient)
    : activation_(activation) {
  for (const DenseLayer& place : layout.hidden) layers_.push_back(layer_in(parameters, place));
  layers_.push_back(layer_in(parameters, layout.head));
  if (!gradient.defined()) return;
  for (TensorNetwork::Layer& layer : layers_) {
    const TensorNetwork::Layer sums = layer_in(gradient, layer.place);
    layer.weight.requires_grad_().mutable_grad() = sums.weight;
    layer.bias.requires_grad_().mutable_grad() = sums.bias;
  }
}

torch::Tensor TensorMlp::apply(std::size_t layer, const torch::Tensor& x) const {
  return torch::addmm(layers_[layer].bias, x, layers_[layer].weight);
}

torch::Tensor TensorMlp::activated(const torch::Tensor& x) const {
  return activation_ == Activation::kTanh ? torch::tanh(x) : torch::relu(x);
}

torch::Tensor TensorMlp::forward(const torch::Tensor& inputs) const {
  const std::size_t head = layers_.size() - 1;
  torch::Tensor x = inputs;
  for (std::size_t layer = 0; layer < head; ++layer) x = activated(apply(layer, x));
  return apply(head, x);
}

torch::Tensor TensorMlp::tangent(const torch::Tensor& inputs, const TensorMlp& direction) const {
  const torch::NoGradGuard no_gradient;
  torch::Tensor x = inputs;
  torch::Tensor change = direction.apply(0, x);
  for (std::size_t layer = 1; layer < layers_.size(); ++layer) {
    x = activated(apply(layer - 1, x));
    const torch::Tensor slope = activation_ == Activation::kTanh ? 1.0 - x.square() : x.sign();
    change = torch::addmm(direction.apply(layer, x), change * slope, layers_[layer].weight);
  }
  return change;
}

}  // namespace prl
