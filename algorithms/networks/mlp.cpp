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

int widest_of(const MlpLayout& layout) {
  int width = layout.head.outputs;
  for (const DenseLayer& layer : layout.hidden) width = std::max(width, layer.outputs);
  return width;
}

}  // namespace

Mlp::Mlp(MlpLayout layout, Activation activation, int max_rows)
    : layout_(std::move(layout)),
      activation_(activation),
      widest_(widest_of(layout_)),
      hidden_(layout_.hidden.front().inputs, layout_.hidden, activation, {max_rows, max_rows}, false),
      outputs_(area(max_rows, layout_.head.outputs)),
      spare_(area(max_rows, widest_)),
      head_weights_(layout_.head.weight_count()),
      head_scratch_(layout_.head.weight_count()),
      zeros_(area(1, std::max(layout_.hidden.front().inputs, layout_.head.outputs))) {}

const float* Mlp::forward(const float* parameters, const float* inputs, int rows) {
  rows_ = rows;
  hidden_.use_inputs(inputs);
  const DenseLayer& head = layout_.head;
  transpose(parameters + head.weight_offset, head.inputs, head.outputs, head_weights_.data());
  parallel_pieces(row_pieces(rows, cost()), [&](Piece piece) {
    const IndexSpan own = rows_of_piece(piece, {0, rows});
    const float* const features = hidden_.forward(parameters, own);
    float* const outputs = outputs_.data() + area(own.first, head.outputs);
    apply_head(head, parameters, head_weights_.data(), features, own.count, outputs);
  });
  return outputs_.data();
}

void Mlp::pass_back(const float* parameters, const float* d_outputs, const float* d_features, BlockRows rows) {
  const DenseLayer& head = layout_.head;
  const Activated features = hidden_.activated(hidden_.depth(), rows.first);
  float* const delta = hidden_.delta(hidden_.depth(), rows);
  // A further derivative has to be added before the activation's derivative is applied.
  const Activated last = d_features == nullptr ? features : Activated{};
  pass_back_product(rows.count, head.outputs, head.inputs, d_outputs, head_weights_.data(), last, delta);
  if (d_features != nullptr) {
    add_to(delta, d_features, area(rows.count, head.inputs));
    pass_back_activation(activation_, features.values, area(rows.count, head.inputs), delta);
  }
  hidden_.pass_back(parameters, rows);
}

void Mlp::backward(const float* parameters, const float* d_outputs, std::span<float> gradient,
                   const float* d_features) {
  const DenseLayer& head = layout_.head;
  const int pieces = row_pieces(rows_, cost());
  parallel_pieces(pieces, [&](Piece piece) {
    const BlockRows own = rows_of_piece(piece, {0, rows_});
    const float* const own_features = d_features != nullptr ? d_features + area(own.first, head.inputs) : nullptr;
    pass_back(parameters, d_outputs + area(own.first, head.outputs), own_features, own);
  });
  if (gradient.empty()) return;
  parallel_pieces(pieces, [&](Piece piece) {
    hidden_.write_gradient({0, rows_}, gradient, false, piece);
    head_gradient(head, features(), d_outputs, rows_, head_scratch_.data(), gradient, false, piece);
  });
}

void Mlp::keep_rows(std::span<const int> rows) {
  hidden_.keep_rows(rows, 0);
  rows_ = static_cast<int>(rows.size());
}

void Mlp::pass_to_last_inputs(const float* parameters, int count, BlockRows rows, float* d_inputs) {
  const DenseLayer& first = layout_.hidden.front();
  // The rows of W that belong to those inputs are a head's weights by output.
  const float* weights = parameters + first.weight_offset + area(first.inputs - count, first.outputs);
  apply_head({first.outputs, count, 0, 0}, zeros_.data(), weights, hidden_.delta(1, rows), rows.count, d_inputs);
}

void Mlp::last_inputs_gradient_of_rows(const float* parameters, std::span<const int> rows, int first,
                                       const float* d_outputs, int count, float* d_inputs) {
  const BlockRows kept{{first, static_cast<int>(rows.size())}, first};
  hidden_.keep_rows(rows, first);
  pass_back(parameters, d_outputs, nullptr, kept);
  pass_to_last_inputs(parameters, count, kept, d_inputs);
}

void Mlp::tangent_of_rows(const float* parameters, const float* direction, const float* head_direction, BlockRows rows,
                          float* change) {
  float* const spare = spare_.data() + area(rows.first, widest_);
  for (std::size_t l = 0; l < hidden_.depth(); ++l) {
    const DenseLayer& layer = layout_.hidden[l];
    const std::size_t count = area(rows.count, layer.outputs);
    float* const tangent = hidden_.delta(l + 1, rows);
    forward_dense(layer, direction, hidden_.values(l, rows.first), rows.count, tangent);
    if (l > 0) {
      const float* const weights = parameters + layer.weight_offset;
      multiply_whole(rows.count, layer.inputs, layer.outputs, hidden_.delta(l, rows), weights, spare);
      add_to(tangent, spare, count);
    }
    pass_back_activation(activation_, hidden_.values(l + 1, rows.first), count, tangent);
  }
  const DenseLayer& head = layout_.head;
  const std::size_t last = hidden_.depth();
  apply_head(head, direction, head_direction, hidden_.values(last, rows.first), rows.count, change);
  apply_head({head.inputs, head.outputs, 0, 0}, zeros_.data(), head_weights_.data(), hidden_.delta(last, rows),
             rows.count, spare);
  add_to(change, spare, area(rows.count, head.outputs));
}

void Mlp::tangent(const float* parameters, const float* direction, float* change) {
  const DenseLayer& head = layout_.head;
  const float* const head_direction = weights_by_output(head, direction, head_scratch_.data());
  parallel_pieces(row_pieces(rows_, cost()), [&](Piece piece) {
    const BlockRows own = rows_of_piece(piece, {0, rows_});
    tangent_of_rows(parameters, direction, head_direction, own, change + area(own.first, head.outputs));
  });
}

}  // namespace prl
