// The passes through a stack of hidden layers, in the three steps that threads can divide (core/process/parallel_pieces.hpp).
//
//   forward          h_l = act(h_{l-1} W_l + b_l)                       divided by rows
//   pass back        dz_{l-1} = dz_l W_l^T * act'(h_{l-1})              divided by rows
//   write gradient   dW_l = h_{l-1}^T dz_l,   db_l = sum of dz_l's rows  divided by weights, after all rows have passed back
//
// Dividing the last step by weights makes every thread read all rows. In narrow networks the threads therefore keep
// their rows, and add them to the gradient one after the other. Each sum has the same order either way.
//
// Activations are kept for the whole batch, and derivatives for one block of its rows.
#pragma once

#include <span>
#include <vector>

#include "algorithms/networks/dense_passes.hpp"

namespace prl {

// Some rows of a batch, which lie in the block that is being passed back.
struct BlockRows : IndexSpan {
  int first_in_block = 0;
};

// With fewer rows than this, a piece would only wait for the weights to reach its core.
inline constexpr int kFewestRowsOfPiece = 4;

// Returns into how many pieces a pass over `rows` rows is divided, if each row has that cost.
inline int row_pieces(int rows, double cost_each) {
  return pieces_for(rows / kFewestRowsOfPiece, kFewestRowsOfPiece * cost_each);
}

// Returns a piece's rows of a block.
inline BlockRows rows_of_piece(Piece piece, IndexSpan block) {
  const IndexSpan own = piece.share_of(block.count, kFewestRowsOfPiece);
  return {{block.first + own.first, own.count}, own.first};
}

// Each stack has its own cache lines, which keeps the threads of two networks apart.
class alignas(kCacheLineBytes) HiddenLayers {
 public:
  struct Capacity {
    int rows = 0;
    int block_rows = 0;
  };

  // There may be no layers; the stack's outputs are then its inputs. With `to_inputs`, it passes back to those too.
  HiddenLayers(int inputs, std::vector<DenseLayer> layers, Activation activation, Capacity capacity, bool to_inputs);

  // `inputs` hold all rows of the batch, and must stay valid for the other calls.
  void use_inputs(const float* inputs) { inputs_ = inputs; }

  // Returns the outputs of these rows.
  const float* forward(const float* parameters, IndexSpan rows);
  // Takes delta(depth(), rows), and writes the deltas below it.
  void pass_back(const float* parameters, BlockRows rows);
  // Writes the piece's share of the layers' gradients, or with `adds` adds it to the sums of earlier blocks.
  void write_gradient(IndexSpan block, std::span<float> gradient, bool adds, Piece piece) const;
  // Adds the rows of a piece to all of the layers' gradients, after the pieces before it. Without `adds` it begins the sums.
  void relay_gradient(BlockRows rows, std::span<float> gradient, bool adds, Relay& relay, int piece) const;
  // Moves the activations of these rows, given in ascending order, to the rows from `first` on.
  void keep_rows(std::span<const int> rows, int first);

  // Level 0 is the inputs, and level l the outputs of layer l.
  std::size_t depth() const { return layers_.size(); }
  int width(std::size_t level) const { return level == 0 ? input_width_ : layers_[level - 1].outputs; }
  const float* values(std::size_t level, int first_row) const;
  // The same values as the results of the activation, which the inputs are not.
  Activated activated(std::size_t level, int first_row) const;
  // The derivative of the loss by a level's values before their activation, [rows][width].
  float* delta(std::size_t level, BlockRows rows);

  // The multiply-adds of one row's forward pass.
  double cost() const { return cost_; }

 private:
  int input_width_;
  std::vector<DenseLayer> layers_;
  Activation activation_;
  bool to_inputs_;
  double cost_ = 0.0;
  int scratch_width_ = 0;
  const float* inputs_ = nullptr;
  std::vector<AlignedBuffer<float>> activations_;  // by layer
  std::vector<AlignedBuffer<float>> deltas_;       // by level
  AlignedBuffer<float> scratch_;                   // [block rows][scratch_width_], so that each piece has its own
};

}  // namespace prl
