// A CNN followed by dense layers, with a hand-written backward pass for core/policies/image_encoder.hpp.
//
//   dW = patches^T dy,   db = sum over positions of dy,   dx = the rows of dy W^T, each added to where its patch came from
//
// Source: Chellapilla, Puri, Simard, "High performance convolutional neural networks for document processing" (2006).
// The backward pass unrolls the patches again instead of storing them. Policy and value share the encoders, so the
// network is one part.
#pragma once

#include <vector>

#include "algorithms/networks/flat_network.hpp"
#include "core/policies/image_encoder.hpp"

namespace prl {

class ImageNetwork final : public DifferentiableNetwork {
 public:
  // Allocates buffers for up to `max_rows` rows; nothing is allocated later.
  ImageNetwork(const NetworkLayout& layout, int max_rows);

  int parts() const override { return 1; }
  void set_sequences(int part, const Sequences& sequences) override;
  void copy_state_after(int row, float* state) const override { rest_.copy_state_after(row, state); }
  void forward_part(int part, const float* parameters, const float* observations, int rows, float* heads,
                    float* values) override;
  void backward_part(int part, const float* parameters, const float* d_heads, const float* d_values,
                     std::span<float> gradient) override;

 private:
  // The derivatives of this many images stay in the cache, and their patches fill the product's tiles.
  static constexpr int kImagesAtOnce = 6;

  struct Filters {
    AlignedBuffer<float> transposed;  // [outputs][depth]
    AlignedBuffer<float> gradient;    // [depth][outputs]
  };

  // Backpropagates through layer l: delta_ goes from the derivative by its activations to the derivative by its input.
  void pass_back(std::size_t l, int first_image, int images, std::span<float> gradient);
  // An image's first layer needs only the gradient of its filters, for which it reads the pixels in place.
  void add_first_gradient(std::size_t l, int first_image, int images, std::span<float> gradient);

  ImageEncoder encoder_;
  FlatNetwork rest_;
  int feature_count_;
  int rows_ = 0;
  std::vector<Filters> filters_;
  AlignedBuffer<float> delta_;
  AlignedBuffer<float> below_;
};

}  // namespace prl
