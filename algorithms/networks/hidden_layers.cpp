#include "algorithms/networks/hidden_layers.hpp"

#include <algorithm>
#include <utility>

#include "core/policies/policy_kernel.hpp"

namespace prl {

HiddenLayers::HiddenLayers(int inputs, std::vector<DenseLayer> layers, Activation activation, Capacity capacity,
                           bool to_inputs)
    : input_width_(inputs), layers_(std::move(layers)), activation_(activation), to_inputs_(to_inputs) {
  int widest = to_inputs ? inputs : 0;
  deltas_.emplace_back(area(capacity.block_rows, widest));
  for (const DenseLayer& layer : layers_) {
    activations_.emplace_back(area(capacity.rows, layer.outputs));
    deltas_.emplace_back(area(capacity.block_rows, layer.outputs));
    widest = std::max(widest, layer.outputs);
    cost_ += static_cast<double>(layer.weight_count());
  }
  scratch_width_ = layers_.empty() ? 0 : 2 * widest;
  scratch_ = AlignedBuffer<float>(area(capacity.block_rows, scratch_width_));
}

const float* HiddenLayers::values(std::size_t level, int first_row) const {
  const float* const all_rows = level == 0 ? inputs_ : activations_[level - 1].data();
  return all_rows + area(first_row, width(level));
}

Activated HiddenLayers::activated(std::size_t level, int first_row) const {
  return {activation_, level == 0 ? nullptr : values(level, first_row)};
}

float* HiddenLayers::delta(std::size_t level, BlockRows rows) {
  return deltas_[level].data() + area(rows.first_in_block, width(level));
}

const float* HiddenLayers::forward(const float* parameters, IndexSpan rows) {
  for (std::size_t l = 0; l < depth(); ++l) {
    float* const outputs = activations_[l].data() + area(rows.first, layers_[l].outputs);
    forward_hidden(layers_[l], activation_, parameters, values(l, rows.first), rows.count, outputs);
  }
  return values(depth(), rows.first);
}

void HiddenLayers::pass_back(const float* parameters, BlockRows rows) {
  float* const scratch = scratch_.data() + area(rows.first_in_block, scratch_width_);
  const std::size_t lowest = to_inputs_ ? 0 : 1;
  for (std::size_t level = depth(); level > lowest; --level) {
    pass_back_layer(layers_[level - 1], parameters, rows.count, delta(level, rows), activated(level - 1, rows.first),
                    delta(level - 1, rows), scratch);
  }
}

void HiddenLayers::write_gradient(IndexSpan block, std::span<float> gradient, bool adds, Piece piece) const {
  for (std::size_t l = 0; l < depth(); ++l) {
    dense_gradient(layers_[l], values(l, block.first), deltas_[l + 1].data(), block.count, gradient, adds, piece);
  }
}

void HiddenLayers::relay_gradient(BlockRows rows, std::span<float> gradient, bool adds, Relay& relay, int piece) const {
  // The next piece waits for one section, so sections are only a few tiles of the product.
  constexpr int kInputsOfSection = 24;
  for (std::size_t l = 0; l < depth(); ++l) {
    const DenseLayer& layer = layers_[l];
    const float* const d_outputs = deltas_[l + 1].data() + area(rows.first_in_block, layer.outputs);
    const int sections = (layer.inputs + kInputsOfSection - 1) / kInputsOfSection;
    for (int section = 0; section < sections; ++section) {
      relay.in_turn(piece, [&] {
        dense_gradient(layer, values(l, rows.first), d_outputs, rows.count, gradient, adds, {section, sections});
      });
    }
  }
}

void HiddenLayers::keep_rows(std::span<const int> rows, int first) {
  for (std::size_t l = 0; l < depth(); ++l) {
    const int outputs = layers_[l].outputs;
    float* const all_rows = activations_[l].data();
    for (int to = first; const int from : rows) {
      if (from != to) std::copy_n(all_rows + area(from, outputs), outputs, all_rows + area(to, outputs));
      ++to;
    }
  }
}

}  // namespace prl
