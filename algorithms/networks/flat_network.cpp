#include "algorithms/networks/flat_network.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "core/matrix_product.hpp"
#include "core/output_head.hpp"
#include "core/policy_kernel.hpp"
#include "core/transpose.hpp"

namespace prl {
namespace {

// C = A B, of [rows][depth] and [depth][columns], all row-major.
void multiply_whole(int rows, int depth, int columns, const float* a, const float* b, float* c) {
  multiply({.rows = rows,
            .columns = columns,
            .depth = depth,
            .a = a,
            .a_row_stride = depth,
            .a_depth_stride = 1,
            .b = b,
            .b_stride = columns,
            .bias = nullptr,
            .c = c,
            .c_stride = columns});
}

// dW = x^T dy into the layer's weights, db = column sums of dy into its biases.
void dense_gradient(const DenseLayer& layer, const float* inputs, const float* d_outputs, int rows,
                    std::span<float> gradient) {
  multiply({.rows = layer.inputs,
            .columns = layer.outputs,
            .depth = rows,
            .a = inputs,
            .a_row_stride = 1,
            .a_depth_stride = layer.inputs,
            .b = d_outputs,
            .b_stride = layer.outputs,
            .bias = nullptr,
            .c = gradient.data() + layer.weight_offset,
            .c_stride = layer.outputs});
  // A product with a row of ones, whose sums stay in registers.
  constexpr float kOne = 1.0F;
  multiply({.rows = 1,
            .columns = layer.outputs,
            .depth = rows,
            .a = &kOne,
            .a_row_stride = 0,
            .a_depth_stride = 0,
            .b = d_outputs,
            .b_stride = layer.outputs,
            .bias = nullptr,
            .c = gradient.data() + layer.bias_offset,
            .c_stride = layer.outputs});
}

// delta <- delta * act'(h), with the derivative written in terms of the activation h itself.
void pass_back_activation(Activation activation, const float* h, std::size_t count, float* delta) {
  if (activation == Activation::kTanh) {
    for (std::size_t i = 0; i < count; ++i) delta[i] *= 1.0F - h[i] * h[i];
  } else {
    for (std::size_t i = 0; i < count; ++i) delta[i] = h[i] > 0.0F ? delta[i] : 0.0F;
  }
}

}  // namespace

FlatNetwork::FlatNetwork(const NetworkLayout& layout, int max_rows) : layout_(layout) {
  const int width = layout_.widest_layer();
  for (const auto& layers : layout_.stacks) {
    Stack& stack = stacks_.emplace_back();
    for (const DenseLayer& layer : layers) stack.activations.emplace_back(area(max_rows, layer.outputs));
    stack.delta = AlignedBuffer<float>(area(max_rows, width));
    stack.transposed = AlignedBuffer<float>(area(max_rows, width));
    stack.below = AlignedBuffer<float>(area(max_rows, width));
    stack.joined_outputs = AlignedBuffer<float>(area(max_rows, layout_.spec.head_size + 1));
    stack.joined_weights = AlignedBuffer<float>(area(layout_.spec.head_size + 1, width));
    stack.head_scratch = AlignedBuffer<float>(area(layout_.spec.head_size, width));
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
  float* weights = stack.joined_weights.data();
  const auto forward_head = [&](const DenseLayer& head, float* results) {
    transpose(parameters + head.weight_offset, head.inputs, head.outputs, weights);
    apply_head(head, parameters, weights, inputs, rows, results);
    weights += head.weight_count();
  };
  if (index == 0) forward_head(layout_.policy_head, heads);
  if (index == layout_.value_stack()) forward_head(layout_.value_head, values);
}

void FlatNetwork::head_gradient(Stack& stack, const HeadOutputs& outputs, std::span<float> gradient) {
  const DenseLayer& head = outputs.head;
  // The few outputs of a head would leave most lanes empty: the transposed product has them as rows.
  multiply({.rows = head.outputs,
            .columns = head.inputs,
            .depth = stack.rows,
            .a = outputs.d_outputs,
            .a_row_stride = 1,
            .a_depth_stride = head.outputs,
            .b = stack.activations.back().data(),
            .b_stride = head.inputs,
            .bias = nullptr,
            .c = stack.head_scratch.data(),
            .c_stride = head.inputs});
  transpose(stack.head_scratch.data(), head.outputs, head.inputs, gradient.data() + head.weight_offset);
  for (int j = 0; j < head.outputs; ++j) {
    float sum = 0.0F;
    for (int r = 0; r < stack.rows; ++r) sum += outputs.d_outputs[r * head.outputs + j];
    gradient[head.bias_offset + static_cast<std::size_t>(j)] = sum;
  }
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

void FlatNetwork::pass_back_layer(Stack& stack, const DenseLayer& layer, const float* weights) {
  float* transposed = stack.transposed.data();
  float* below = stack.below.data();
  // dx = dy W^T, or (W dy^T)^T where the weights are more than both small matrices: whatever is less to transpose.
  if (layer.outputs <= stack.rows) {
    transpose(weights, layer.inputs, layer.outputs, transposed);
    multiply_whole(stack.rows, layer.outputs, layer.inputs, stack.delta.data(), transposed, below);
    std::swap(stack.delta, stack.below);
  } else {
    transpose(stack.delta.data(), stack.rows, layer.outputs, transposed);
    multiply_whole(layer.inputs, layer.outputs, stack.rows, weights, transposed, below);
    transpose(below, layer.inputs, stack.rows, stack.delta.data());
  }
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
    pass_back_layer(stack, layer, parameters + layer.weight_offset);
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
  for (const HeadOutputs& head : heads) head_gradient(stack, head, gradient);
  pass_back_heads(stack, heads);
  backward_stack(index, parameters, gradient);
}

}  // namespace prl
