#include "algorithms/networks/mlp.hpp"

#include <algorithm>
#include <utility>

#include "core/numerics/matrix_product.hpp"
#include "core/numerics/transpose.hpp"
#include "core/policies/output_head.hpp"
#include "core/policies/policy_kernel.hpp"

namespace prl {
namespace {

void add_to(float* sums, const float* values, std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) sums[i] += values[i];
}

}  // namespace

Mlp::Mlp(MlpLayout layout, Activation activation, int max_rows)
    : layout_(std::move(layout)),
      activation_(activation),
      outputs_(area(max_rows, layout_.head.outputs)),
      head_weights_(layout_.head.weight_count()),
      head_scratch_(layout_.head.weight_count()),
      zeros_(area(1, std::max(layout_.hidden.front().inputs, layout_.head.outputs))) {
  int width = layout_.head.outputs;
  for (const DenseLayer& layer : layout_.hidden) {
    activations_.emplace_back(area(max_rows, layer.outputs));
    width = std::max(width, layer.outputs);
  }
  delta_ = Delta(max_rows, width);
  spare_ = AlignedBuffer<float>(area(max_rows, width));
}

const float* Mlp::forward(const float* parameters, const float* inputs, int rows) {
  rows_ = rows;
  inputs_ = inputs;
  for (std::size_t l = 0; l < activations_.size(); ++l) {
    forward_hidden(layout_.hidden[l], activation_, parameters, inputs_of(l), rows, activations_[l].data());
  }
  const DenseLayer& head = layout_.head;
  transpose(parameters + head.weight_offset, head.inputs, head.outputs, head_weights_.data());
  apply_head(head, parameters, head_weights_.data(), features(), rows, outputs_.data());
  return outputs_.data();
}

void Mlp::backward(const float* parameters, const float* d_outputs, std::span<float> gradient,
                   const float* d_features) {
  const DenseLayer& head = layout_.head;
  if (!gradient.empty()) head_gradient(head, features(), d_outputs, rows_, head_scratch_.data(), gradient);
  // A further derivative has to be added before the activation's derivative is applied.
  const Activated last = d_features == nullptr ? Activated{activation_, features()} : Activated{};
  pass_back_product(rows_, head.outputs, head.inputs, d_outputs, head_weights_.data(), last, delta_.data());
  if (d_features != nullptr) {
    add_to(delta_.data(), d_features, area(rows_, head.inputs));
    pass_back_activation(activation_, features(), area(rows_, head.inputs), delta_.data());
  }
  for (std::size_t l = activations_.size(); l-- > 0;) {
    const DenseLayer& layer = layout_.hidden[l];
    if (!gradient.empty()) dense_gradient(layer, inputs_of(l), delta_.data(), rows_, gradient);
    if (l > 0) delta_.pass_back(layer, parameters, rows_, {activation_, inputs_of(l)});
  }
}

void Mlp::keep_rows(std::span<const int> rows) {
  for (std::size_t l = 0; l < activations_.size(); ++l) {
    const int width = layout_.hidden[l].outputs;
    float* values = activations_[l].data();
    for (int to = 0; const int from : rows) {
      if (from != to) std::copy_n(values + area(from, width), width, values + area(to, width));
      ++to;
    }
  }
  rows_ = static_cast<int>(rows.size());
}

void Mlp::last_inputs_gradient(const float* parameters, int count, float* d_inputs) {
  const DenseLayer& first = layout_.hidden.front();
  // The rows of W that belong to those inputs are a head's weights by output.
  const float* weights = parameters + first.weight_offset + area(first.inputs - count, first.outputs);
  apply_head({first.outputs, count, 0, 0}, zeros_.data(), weights, delta_.data(), rows_, d_inputs);
}

void Mlp::tangent(const float* parameters, const float* direction, float* change) {
  for (std::size_t l = 0; l < activations_.size(); ++l) {
    const DenseLayer& layer = layout_.hidden[l];
    const std::size_t count = area(rows_, layer.outputs);
    if (l > 0)
      multiply_whole(rows_, layer.inputs, layer.outputs, delta_.data(), parameters + layer.weight_offset,
                     spare_.data());
    forward_dense(layer, direction, inputs_of(l), rows_, delta_.data());
    if (l > 0) add_to(delta_.data(), spare_.data(), count);
    pass_back_activation(activation_, activations_[l].data(), count, delta_.data());
  }
  const DenseLayer& head = layout_.head;
  apply_head(head, direction, weights_by_output(head, direction, head_scratch_.data()), features(), rows_, change);
  apply_head({head.inputs, head.outputs, 0, 0}, zeros_.data(), head_weights_.data(), delta_.data(), rows_,
             spare_.data());
  add_to(change, spare_.data(), area(rows_, head.outputs));
}

}  // namespace prl
