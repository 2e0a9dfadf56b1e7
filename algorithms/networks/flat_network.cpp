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

// Threads share a block of this many times one thread's rows at most.
constexpr int kMostBlocksAtOnce = 16;
constexpr int kWidestNarrow = 128;

// Wide layers would have their weights transposed for every block, and sequences and images have blocks of their own.
int block_rows_for(const NetworkLayout& layout, int max_rows) {
  constexpr int kRows = 264;  // whole tiles of the product
  const bool whole = layout.spec.recurrent || layout.spec.image || layout.widest_layer() > kWidestNarrow;
  return std::max(1, whole ? max_rows : std::min(max_rows, kRows));
}

}  // namespace

FlatNetwork::FlatNetwork(const NetworkLayout& layout, int max_rows)
    : layout_(layout),
      block_rows_(block_rows_for(layout, max_rows)),
      most_block_rows_(block_rows_ < max_rows ? std::min(max_rows, kMostBlocksAtOnce * block_rows_) : block_rows_),
      branching_(!layout.branches[0].empty() || !layout.branches[1].empty()) {
  const NetworkSpec& spec = layout_.spec;
  const int width = layout_.widest_layer();
  const HiddenLayers::Capacity capacity{max_rows, most_block_rows_};
  for (std::size_t own = 0; own < layout_.branches.size(); ++own) {
    const int inputs = layout_.stacks[own == 0 ? 0 : layout_.value_stack()].back().outputs;
    branches_.emplace_back(inputs, layout_.branches[own], spec.activation, capacity, branching_);
  }
  for (const auto& layers : layout_.stacks) {
    const int part = parts();
    const bool to_inputs = static_cast<bool>(spec.image);
    Stack& stack =
        stacks_.emplace_back(Stack{HiddenLayers(layers.front().inputs, layers, spec.activation, capacity, to_inputs)});
    if (spec.recurrent) stack.core.emplace(layout_.cores[area(part, 1)], part * 2 * spec.hidden.back(), max_rows);
    stack.cost = stack.layers.cost();
    for (int head = heads_of(part).first; head < heads_of(part).end(); ++head) {
      stack.cost += branches_[area(head, 1)].cost() + static_cast<double>(head_at(head).weight_count());
    }
    stack.joined_outputs = AlignedBuffer<float>(area(most_block_rows_, spec.head_size + 1));
    stack.joined_weights = AlignedBuffer<float>(area(spec.head_size + 1, width));
    stack.head_scratch = AlignedBuffer<float>(area(spec.head_size + 1, width));
  }
}

int FlatNetwork::rows_at_once() const {
  return static_cast<int>(std::min(area(block_rows_, loop_threads()), area(most_block_rows_, 1)));
}

int FlatNetwork::pieces_of(const Stack& stack, int rows) const { return stack.core ? 1 : row_pieces(rows, stack.cost); }

void FlatNetwork::copy_state_after(int row, float* state) const {
  for (const Stack& stack : stacks_) {
    if (stack.core) stack.core->copy_state_after(row, state);
  }
}

void FlatNetwork::forward_part(int part, const float* parameters, const float* observations, int rows, float* heads,
                               float* values) {
  Stack& stack = stacks_[area(part, 1)];
  stack.rows = rows;
  stack.layers.use_inputs(observations);
  const float* const features = stack.core ? stack.core->outputs() : stack.layers.values(stack.layers.depth(), 0);
  float* weights = stack.joined_weights.data();
  for (int own = heads_of(part).first; own < heads_of(part).end(); ++own) {
    const DenseLayer& head = head_at(own);
    branches_[area(own, 1)].use_inputs(features);
    transpose(parameters + head.weight_offset, head.inputs, head.outputs, weights);
    weights += head.weight_count();
  }
  parallel_pieces(pieces_of(stack, rows), [&](Piece piece) {
    const IndexSpan own = rows_of_piece(piece, {0, rows});
    for (int first = own.first; first == own.first || first < own.end(); first += block_rows_) {
      forward_rows(part, parameters, {first, std::min(block_rows_, own.end() - first)}, {heads, values});
    }
  });
}

void FlatNetwork::forward_rows(int part, const float* parameters, IndexSpan rows, std::array<float*, 2> results) {
  Stack& stack = stacks_[area(part, 1)];
  const float* const hidden = stack.layers.forward(parameters, rows);
  if (stack.core) stack.core->forward(parameters, hidden, *stack.sequences);
  const float* weights = stack.joined_weights.data();
  for (int own = heads_of(part).first; own < heads_of(part).end(); ++own) {
    const DenseLayer& head = head_at(own);
    const float* const features = branches_[area(own, 1)].forward(parameters, rows);
    apply_head(head, parameters, weights, features, rows.count, results[area(own, 1)] + area(rows.first, head.outputs));
    weights += head.weight_count();
  }
}

const float* FlatNetwork::features_of_head(std::size_t head) const {
  return branches_[head].values(branches_[head].depth(), 0);
}

void FlatNetwork::pass_back_heads(Stack& stack, std::span<const HeadOutputs> heads, BlockRows rows,
                                  Activated features) {
  const int width = heads.front().head.inputs;
  int depth = 0;
  for (const HeadOutputs& each : heads) depth += each.head.outputs;
  float* const joined = stack.joined_outputs.data() + area(rows.first_in_block, depth);
  int column = 0;
  for (const HeadOutputs& each : heads) {
    const int outputs = each.head.outputs;
    const float* const from = each.d_outputs + area(rows.first, outputs);
    // By columns, since a row is too short to be worth a call of memmove.
    for (int j = 0; j < outputs; ++j, ++column) {
      for (int r = 0; r < rows.count; ++r) joined[r * depth + column] = from[r * outputs + j];
    }
  }
  pass_back_product(rows.count, depth, width, joined, stack.joined_weights.data(), features,
                    stack.layers.delta(stack.layers.depth(), rows));
}

void FlatNetwork::pass_back_branches(Stack& stack, std::span<const HeadOutputs> heads, const float* parameters,
                                     BlockRows rows) {
  float* const sum = stack.layers.delta(stack.layers.depth(), rows);
  const std::size_t count = area(rows.count, layout_.spec.hidden.back());
  std::fill_n(sum, count, 0.0F);
  const float* weights = stack.joined_weights.data();
  for (const auto& [own, head, d_outputs] : heads) {
    HiddenLayers& branch = branches_[own];
    pass_back_product(rows.count, head.outputs, head.inputs, d_outputs + area(rows.first, head.outputs), weights,
                      branch.activated(branch.depth(), rows.first), branch.delta(branch.depth(), rows));
    weights += head.weight_count();
    branch.pass_back(parameters, rows);
    std::transform(sum, sum + count, branch.delta(0, rows), sum, std::plus<>());
  }
}

void FlatNetwork::pass_back_rows(Stack& stack, std::span<const HeadOutputs> heads, const float* parameters,
                                 BlockRows rows, std::span<float> gradient) {
  const std::size_t top = stack.layers.depth();
  const Activated last = stack.layers.activated(top, rows.first);
  if (branching_) {
    pass_back_branches(stack, heads, parameters, rows);
  } else {
    pass_back_heads(stack, heads, rows, stack.core ? Activated{} : last);
  }
  float* const delta = stack.layers.delta(top, rows);
  if (stack.core) stack.core->backward(parameters, delta, gradient);
  if (branching_ || stack.core) {
    pass_back_activation(last.activation, last.values, area(rows.count, stack.layers.width(top)), delta);
  }
  stack.layers.pass_back(parameters, rows);
}

Relay* FlatNetwork::relay_for(const Stack& stack, int rows, int pieces) const {
  // The product of a wide layer loses more by being cut into sections than the threads gain.
  if (pieces == 1 || layout_.widest_layer() > kWidestNarrow) return nullptr;
  double floats_of_row = 0.0;
  for (std::size_t level = 1; level <= stack.layers.depth(); ++level) floats_of_row += stack.layers.width(level);
  // A handed-on gradient is both read and written. A stack has as many weights as multiply-adds.
  return rows * floats_of_row >= 2 * stack.cost ? LoopThreadsScope::current()->relay() : nullptr;
}

void FlatNetwork::relay_gradient(Stack& stack, std::span<const HeadOutputs> heads, BlockRows rows,
                                 std::span<float> gradient, bool adds, Relay& relay, int piece) {
  stack.layers.relay_gradient(rows, gradient, adds, relay, piece);
  float* scratch = stack.head_scratch.data();
  for (const HeadOutputs& each : heads) {
    const float* const features = features_of_head(each.index) + area(rows.first, each.head.inputs);
    const float* const d_outputs = each.d_outputs + area(rows.first, each.head.outputs);
    branches_[each.index].relay_gradient(rows, gradient, adds, relay, piece);
    relay.in_turn(piece, [&] { head_gradient(each.head, features, d_outputs, rows.count, scratch, gradient, adds); });
    scratch += each.head.weight_count();
  }
}

void FlatNetwork::backward_part(int part, const float* parameters, const float* d_heads, const float* d_values,
                                std::span<float> gradient) {
  Stack& stack = stacks_[area(part, 1)];
  const std::array<HeadOutputs, 2> both{HeadOutputs{0, layout_.policy_head, d_heads},
                                        HeadOutputs{1, layout_.value_head, d_values}};
  const auto heads = std::span(both).subspan(area(heads_of(part).first, 1), area(heads_of(part).count, 1));
  const bool continues = std::exchange(stack.continues, false);
  const int block_rows = rows_at_once();
  for (int first = 0; first == 0 || first < stack.rows; first += block_rows) {
    const IndexSpan block{first, std::min(block_rows, stack.rows - first)};
    const bool adds = continues || first > 0;
    const int pieces = pieces_of(stack, block.count);
    if (Relay* const relay = relay_for(stack, block.count, pieces)) {
      parallel_pieces(pieces, [&](Piece piece) {
        const BlockRows own = rows_of_piece(piece, block);
        pass_back_rows(stack, heads, parameters, own, gradient);
        relay_gradient(stack, heads, own, gradient, adds || piece.index > 0, *relay, piece.index);
      });
      continue;
    }
    parallel_pieces(
        pieces, [&](Piece piece) { pass_back_rows(stack, heads, parameters, rows_of_piece(piece, block), gradient); });
    parallel_pieces(pieces, [&](Piece piece) {
      stack.layers.write_gradient(block, gradient, adds, piece);
      float* scratch = stack.head_scratch.data();
      for (const auto& [own, head, d_outputs] : heads) {
        branches_[own].write_gradient(block, gradient, adds, piece);
        head_gradient(head, features_of_head(own) + area(first, head.inputs), d_outputs + area(first, head.outputs),
                      block.count, scratch, gradient, adds, piece);
        scratch += head.weight_count();
      }
    });
  }
}

}  // namespace prl
