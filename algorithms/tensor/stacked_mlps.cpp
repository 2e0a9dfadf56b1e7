#include "algorithms/tensor/stacked_mlps.hpp"

namespace prl {

StackedMlps::StackedMlps(std::span<const MlpLayout> mlps, Activation activation, const torch::Tensor& parameters,
                         const torch::Tensor& inputs)
    : activation_(activation),
      count_(std::ssize(mlps)),
      distance_(count_ > 1 ? static_cast<std::int64_t>(mlps[1].head.weight_offset - mlps[0].head.weight_offset)
                           : parameters.numel()) {
  const std::int64_t rows = inputs.size(0);
  torch::Tensor next_inputs = inputs.expand({count_, rows, inputs.size(1)});
  for (const DenseLayer& place : mlps.front().hidden) {
    // Rows of a multiple of 16 bytes are read faster.
    const torch::Tensor padded = torch::ones({count_, rows, place.outputs / 4 * 4 + 4}, parameters.options());
    layers_.push_back({place, matrices_in(parameters, place), next_inputs, padded.narrow(2, 0, place.outputs), {}});
    next_inputs = padded.narrow(2, 0, place.outputs + 1);
  }
  const DenseLayer& head = mlps.front().head;
  const torch::Tensor outputs = torch::zeros({count_, rows, head.outputs}, parameters.options());
  layers_.push_back({head, matrices_in(parameters, head), next_inputs, outputs, {}});
}

torch::Tensor StackedMlps::matrices_in(const torch::Tensor& flat, const DenseLayer& place) const {
  return flat.as_strided({count_, place.inputs + 1, place.outputs}, {distance_, place.outputs, 1},
                         static_cast<std::int64_t>(place.weight_offset));
}

const torch::Tensor& StackedMlps::forward() {
  for (Layer& layer : layers_) {
    torch::bmm_out(layer.outputs, layer.inputs, layer.weights);
    if (&layer == &layers_.back()) break;
    if (activation_ == Activation::kTanh) {
      layer.outputs.tanh_();
    } else {
      layer.outputs.relu_();
    }
  }
  return layers_.back().outputs;
}

torch::Tensor StackedMlps::prepare_backward(std::int64_t rows) {
  for (Layer& layer : layers_)
    layer.deltas = torch::zeros({count_, rows, layer.place.outputs}, layer.weights.options());
  return layers_.back().deltas;
}

void StackedMlps::backward(GpuQueue& queue, std::int64_t learning_rows, const torch::Tensor& gradient,
                           const torch::Tensor& d_features) {
  for (auto layer = layers_.rbegin(); layer != layers_.rend(); ++layer) {
    queue.fork([&] {
      torch::Tensor sums = matrices_in(gradient, layer->place);
      torch::bmm_out(sums, layer->inputs.narrow(1, 0, learning_rows).mT(), layer->deltas.narrow(1, 0, learning_rows));
    });
    const auto below = layer + 1;
    if (below == layers_.rend()) break;
    torch::bmm_out(below->deltas, layer->deltas, layer->weights.narrow(1, 0, layer->place.inputs).mT());
    if (layer == layers_.rbegin() && d_features.defined()) below->deltas.add_(d_features);
    const torch::Tensor activations = below->outputs.narrow(1, 0, below->deltas.size(1));
    if (activation_ == Activation::kTanh) {
      torch::tanh_backward_out(below->deltas, below->deltas, activations);
    } else {
      torch::threshold_backward_out(below->deltas, below->deltas, activations, 0.0);
    }
  }
}

torch::Tensor StackedMlps::input_derivatives(std::int64_t first_row, std::int64_t first_input) const {
  const Layer& first = layers_.front();
  return first.deltas.slice(1, first_row).bmm(first.weights.slice(1, first_input, first.place.inputs).mT()).sum(0);
}

}  // namespace prl
