#include "algorithms/networks/flat_network.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "core/numerics/transpose.hpp"
#include "core/policies/output_head.hpp"
#include "core/policies/policy_kernel.hpp"

namespace prl {

namespace {

// Wide layers would have their weights transposed for every block, and sequences and images have blocks of their own.
int block_rows_for(const NetworkLayout& layout, int max_rows) {
  constexpr int kWidest = 128;
  constexpr int kRows = 264;  // whole tiles of the product
  const bool whole = layout.spec.recurrent || layout.spec.image || layout.widest_layer() > kWidest;
  return std::max(1, whole ? max_rows : std::min(max_rows, kRows));
}

}  // namespace

FlatNetwork::FlatNetwork(const NetworkLayout& layout, int max_rows)
    : layout_(layout), block_rows_(block_rows_for(layout, max_rows)) {
  const int width = layout_.widest_layer();
  for (const auto& layers : layout_.stacks) {
    Stack& stack = stacks_.emplace_back();
    for (const DenseLayer& layer : layers) stack.activations.emplace_back(area(max_rows, layer.outputs));
    if (const std::size_t index = stacks_.size() - 1; layout_.spec.recurrent) {
      stack.core.emplace(layout_.cores[index], static_cast<int>(index) * 2 * layout_.spec.hidden.back(), max_rows);
    }
    stack.delta = Delta(block_rows_, layout_.spec.image ? std::max(width, layers.front().inputs) : width);
    stack.joined_outputs = AlignedBuffer<float>(area(block_rows_, layout_.spec.head_size + 1));
    stack.joined_weights = AlignedBuffer<float>(area(layout_.spec.head_size + 1, width));
    stack.head_scratch = AlignedBuffer<float>(area(layout_.spec.head_size + 1, width));
  }
  branching_ = !layout_.branches[0].empty() || !layout_.branches[1].empty();
  for (std::size_t own = 0; branching_ && own < branches_.size(); ++own) {
    for (const DenseLayer& layer : layout_.branches[own])
      branches_[own].activations.emplace_back(area(max_rows, layer.outputs));
    branches_[own].delta = Delta(block_rows_, width);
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
  for (int first = 0; first == 0 || first < rows; first += block_rows_) {
    forward_block(index, parameters, {first, std::min(block_rows_, rows - first)}, heads, values);
  }
}

const float* FlatNetwork::forward_layers(const std::vector<DenseLayer>& layers,
                                         std::vector<AlignedBuffer<float>>& activations, const float* parameters,
                                         const float* inputs, Block block) const {
  for (std::size_t l = 0; l < layers.size(); ++l) {
    const DenseLayer& layer = layers[l];
    float* outputs = activations[l].data() + area(block.first, layer.outputs);
    forward_hidden(layer, layout_.spec.activation, parameters, inputs, block.rows, outputs);
    inputs = outputs;
  }
  return inputs;
}

void FlatNetwork::forward_block(std::size_t index, const float* parameters, Block block, float* heads, float* values) {
  Stack& stack = stacks_[index];
  const float* inputs = stack.observations + area(block.first, layout_.stacks[index].front().inputs);
  inputs = forward_layers(layout_.stacks[index], stack.activations, parameters, inputs, block);
  if (stack.core) inputs = stack.core->forward(parameters, inputs, *stack.sequences);
  float* weights = stack.joined_weights.data();
  const auto forward_head = [&](std::size_t own, const DenseLayer& head, float* results) {
    const float* features = forward_layers(layout_.branches[own], branches_[own].activations, parameters, inputs, block);
    transpose(parameters + head.weight_offset, head.inputs, head.outputs, weights);
    apply_head(head, parameters, weights, features, block.rows, results + area(block.first, head.outputs));
    weights += head.weight_count();
  };
  if (index == 0) forward_head(0, layout_.policy_head, heads);
  if (index == layout_.value_stack()) forward_head(1, layout_.value_head, values);
}

const float* FlatNetwork::features_of(const Stack& stack) {
  return stack.core ? stack.core->outputs() : stack.activations.back().data();
}

const float* FlatNetwork::features_of_head(std::size_t head) const {
  const auto& own = branches_[head].activations;
  return own.empty() ? features_of(head == 0 ? stacks_.front() : stacks_.back()) : own.back().data();
}

Activated FlatNetwork::activated(const std::vector<DenseLayer>& layers,
                                 const std::vector<AlignedBuffer<float>>& activations, std::size_t count,
                                 Block block) const {
  if (count == 0) return {layout_.spec.activation, nullptr};
  return {layout_.spec.activation, activations[count - 1].data() + area(block.first, layers[count - 1].outputs)};
}

void FlatNetwork::pass_back_heads(Stack& stack, std::span<const HeadOutputs> heads, Block block, Activated features) {
  const int width = heads.front().head.inputs;
  int depth = 0;
  for (const HeadOutputs& each : heads) depth += each.head.outputs;
  int column = 0;
  for (const HeadOutputs& each : heads) {
    const int outputs = each.head.outputs;
    const float* const from = each.d_outputs + area(block.first, outputs);
    // By columns, since a row is too short to be worth a call of memmove.
    for (int j = 0; j < outputs; ++j, ++column) {
      for (int r = 0; r < block.rows; ++r) stack.joined_outputs.data()[r * depth + column] = from[r * outputs + j];
    }
  }
  pass_back_product(block.rows, depth, width, stack.joined_outputs.data(), stack.joined_weights.data(), features,
                    stack.delta.data());
}

void FlatNetwork::pass_back_branches(Stack& stack, std::span<const HeadOutputs> heads, const float* parameters,
                                     Block block, std::span<float> gradient) {
  float* const sum = stack.delta.data();
  const std::size_t count = area(block.rows, layout_.spec.hidden.back());
  std::fill_n(sum, count, 0.0F);
  const float* weights = stack.joined_weights.data();
  for (const auto& [own, head, d_outputs] : heads) {
    Branch& branch = branches_[own];
    const Activated features = activated(layout_.branches[own], branch.activations, branch.activations.size(), block);
    pass_back_product(block.rows, head.outputs, head.inputs, d_outputs + area(block.first, head.outputs), weights,
                      features, branch.delta.data());
    weights += head.weight_count();
    backward_layers(layout_.branches[own], branch.activations, parameters, features_of(stack), true, block,
                    branch.delta, gradient);
    std::transform(sum, sum + count, branch.delta.data(), sum, std::plus<>());
  }
}

void FlatNetwork::backward_layers(const std::vector<DenseLayer>& layers,
                                  const std::vector<AlignedBuffer<float>>& activations, const float* parameters,
                                  const float* inputs, bool to_inputs, Block block, Delta& delta,
                                  std::span<float> gradient) const {
  for (std::size_t l = layers.size(); l-- > 0;) {
    const DenseLayer& layer = layers[l];
    const float* below = l == 0 ? inputs : activations[l - 1].data();
    dense_gradient(layer, below + area(block.first, layer.inputs), delta.data(), block.rows, gradient, block.adds);
    if (l > 0 || to_inputs) delta.pass_back(layer, parameters, block.rows, activated(layers, activations, l, block));
  }
}

void FlatNetwork::backward_part(int part, const float* parameters, const float* d_heads, const float* d_values,
                                std::span<float> gradient) {
  const auto index = static_cast<std::size_t>(part);
  Stack& stack = stacks_[index];
  const std::array<HeadOutputs, 2> both{HeadOutputs{0, layout_.policy_head, d_heads},
                                        HeadOutputs{1, layout_.value_head, d_values}};
  std::span<const HeadOutputs> heads(both);
  if (!layout_.spec.shared_trunk) heads = heads.subspan(index, 1);
  const bool continues = std::exchange(stack.continues, false);
  for (int first = 0; first == 0 || first < stack.rows; first += block_rows_) {
    const Block block{first, std::min(block_rows_, stack.rows - first), continues || first > 0};
    float* scratch = stack.head_scratch.data();
    for (const auto& [own, head, d_outputs] : heads) {
      head_gradient(head, features_of_head(own) + area(first, head.inputs), d_outputs + area(first, head.outputs),
                    block.rows, scratch, gradient, block.adds);
      scratch += head.weight_count();
    }
    const Activated last = activated(layout_.stacks[index], stack.activations, stack.activations.size(), block);
    if (branching_) {
      pass_back_branches(stack, heads, parameters, block, gradient);
    } else {
      pass_back_heads(stack, heads, block, stack.core ? Activated{} : last);
    }
    if (stack.core) stack.core->backward(parameters, stack.delta.data(), gradient);
    if (branching_ || stack.core) {
      const std::size_t count = area(block.rows, layout_.stacks[index].back().outputs);
      pass_back_activation(last.activation, last.values, count, stack.delta.data());
    }
    backward_layers(layout_.stacks[index], stack.activations, parameters, stack.observations,
                    static_cast<bool>(layout_.spec.image), block, stack.delta, gradient);
  }
}

}  // namespace prl
