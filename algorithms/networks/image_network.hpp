// A CNN followed by dense layers, with a hand-written backward pass for core/policies/image_encoder.hpp.
//
//   dW = patches^T dy,   db = sum over positions of dy,   dx = the rows of dy W^T, each added to where its patch came from
//
// Source: Chellapilla, Puri, Simard, "High performance convolutional neural networks for document processing" (2006).
// The backward pass unrolls the patches again instead of storing them. Policy and value share the encoders, so the
// network is one part. Lent threads divide dx by images, and then dW by the elements of a patch.
#pragma once

#include <vector>

#include "algorithms/networks/flat_network.hpp"
#include "core/policies/image_encoder.hpp"

namespace prl {

class ImageNetwork final : public DifferentiableNetwork {
 public:
  // Allocates buffers for up to `max_rows` rows. Later it allocates only when it gets more threads than before.
  ImageNetwork(const NetworkLayout& layout, int max_rows);

  int parts() const override { return 1; }
  void set_sequences(int part, const Sequences& sequences) override;
  void copy_state_after(int row, float* state) const override { rest_.copy_state_after(row, state); }
  void forward_part(int part, const float* parameters, const float* observations, int rows, float* heads,
                    float* values) override;
  void backward_part(int part, const float* parameters, const float* d_heads, const float* d_values,
                     std::span<float> gradient) override;

 private:
  // The derivatives of this many images stay in one core's cache, and their patches fill the product's tiles.
  static constexpr int kImagesAtOnce = 6;

  struct Filters {
    AlignedBuffer<float> transposed;  // [outputs][depth]
    AlignedBuffer<float> gradient;    // [depth][outputs]
    AlignedBuffer<float> delta = {};  // the derivative by the layer's sums, for one block of images
  };

  // Writes every layer's delta for these images.
  void pass_back_images(BlockRows images, int piece);
  // Adds dx of layer l to the delta of the layer below.
  void pass_back(std::size_t l, BlockRows images, int piece);
  // Adds the block's terms to the piece's share of layer l's gradient.
  void add_gradient(std::size_t l, IndexSpan block, std::span<float> gradient, Piece piece);
  void reserve_block(int images);
  float* delta_of(std::size_t l, int image_in_block);

  ImageEncoder encoder_;
  FlatNetwork rest_;
  int feature_count_;
  int rows_ = 0;
  int block_capacity_ = 0;  // the images that the deltas have room for
  std::vector<Filters> filters_;
};

}  // namespace prl
