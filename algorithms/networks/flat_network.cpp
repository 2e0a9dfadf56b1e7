#include "algorithms/networks/flat_network.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "core/numerics/matrix_product.hpp"
#include "core/numerics/transpose.hpp"
#include "core/policies/output_head.hpp"
#include "core/policies/policy_kernel.hpp"

namespace prl {

FlatNetwork::FlatNetwork(const NetworkLayout& layout, int max_rows) : layout_(layout) {
  const int width = layout_.widest_layer();
  for (const auto& layers : layout_.stacks) {
    Stack& stack = stacks_.emplace_back();
    for (const DenseLayer& layer : layers) stack.activations.emplace_back(area(max_rows, layer.outputs));
    if (const std::size_t index = stacks_.size() - 1; layout_.spec.recurrent) {
      stack.core.emplace(layout_.cores[index], static_cast<int>(index) * 2 * layout_.spec.hidden.back(), max_rows);
    }
    stack.delta = Delta(max_rows, width);
    stack.joined_outputs = AlignedBuffer<float>(area(max_rows, layout_.spec.head_size + 1));
    stack.joined_weights = AlignedBuffer<float>(area(layout_.spec.head_size + 1, width));
    stack.head_scratch = AlignedBuffer<float>(area(layout_.spec.head_size, width));
  }
}

void FlatNetwork::copy_state_after(int row, float* state) const {
  for (const Stack& stack : stacks_) {
    if (stack.core) stack.core->copy_state_after(row, state);
  }
}

void FlatNetwork::forward_part(int part, const float* parameters, const float* observations, int rows, float* heads,
                               float* values) {
  const auto index = static_cast<std::size_t>(part);
  Stack& stack = stacks_[index];
  stack.rows = rows;
  stack.observations = observations;
  const float* inputs = observations;
  for (std::size_t l = 0; l < stack.activations.size(); ++l) {
    const DenseLayer& layer = layout_.stacks[index][l];
    float* outputs = stack.activations[l].data();
    forward_dense(layer, parameters, inputs, rows, outputs);
    activate(layout_.spec.activation, outputs, area(rows, layer.outputs));
    inputs = outputs;
  }
  if (stack.core) inputs = stack.core->forward(parameters, inputs, *stack.sequences);
  float* weights = stack.joined_weights.data();
  const auto forward_head = [&](const DenseLayer& head, float* results) {
    transpose(parameters + head.weight_offset, head.inputs, head.outputs, weights);
    apply_head(head, parameters, weights, inputs, rows, results);
    weights += head.weight_count();
  };
  if (index == 0) forward_head(layout_.policy_head, heads);
  if (index == layout_.value_stack()) forward_head(layout_.value_head, values);
}

void FlatNetwork::pass_back_heads(Stack& stack, std::span<const HeadOutputs> heads) {
  const int width = heads.front().head.inputs;
  int depth = 0;
  for (const HeadOutputs& each : heads) depth += each.head.outputs;
  int column = 0;
  for (const HeadOutputs& each : heads) {
    const int outputs = each.head.outputs;
    for (int r = 0; r < stack.rows; ++r) {
      std::copy_n(each.d_outputs + r * outputs, outputs, stack.joined_outputs.data() + r * depth + column);
    }
    column += outputs;
  }
  multiply_whole(stack.rows, depth, width, stack.joined_outputs.data(), stack.joined_weights.data(),
                 stack.delta.data());
}

void FlatNetwork::backward_stack(std::size_t index, const float* parameters, std::span<float> gradient) {
  Stack& stack = stacks_[index];
  const auto& layers = layout_.stacks[index];
  for (std::size_t l = layers.size(); l-- > 0;) {
    const DenseLayer& layer = layers[l];
    pass_back_activation(layout_.spec.activation, stack.activations[l].data(), area(stack.rows, layer.outputs),
                         stack.delta.data());
    const float* inputs = l == 0 ? stack.observations : stack.activations[l - 1].data();
    dense_gradient(layer, inputs, stack.delta.data(), stack.rows, gradient);
    if (l == 0) return;
    stack.delta.pass_back(layer, parameters, stack.rows);
  }
}

void FlatNetwork::backward_part(int part, const float* parameters, const float* d_heads, const float* d_values,
                                std::span<float> gradient) {
  const auto index = static_cast<std::size_t>(part);
  Stack& stack = stacks_[index];
  const std::array<HeadOutputs, 2> both{HeadOutputs{layout_.policy_head, d_heads},
                                        HeadOutputs{layout_.value_head, d_values}};
  std::span<const HeadOutputs> heads(both);
  if (!layout_.spec.shared_trunk) heads = heads.subspan(index, 1);
  const float* features = stack.core ? stack.core->outputs() : stack.activations.back().data();
  for (const HeadOutputs& head : heads) {
    head_gradient(head.head, features, head.d_outputs, stack.rows, stack.head_scratch.data(), gradient);
  }
  pass_back_heads(stack, heads);
  if (stack.core) stack.core->backward(parameters, stack.delta.data(), gradient);
  backward_stack(index, parameters, gradient);
}

}  // namespace prl
