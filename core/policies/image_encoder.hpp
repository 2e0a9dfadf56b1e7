// The encoders of a network with images, on the suite's own matrix product.
//
//   y[p][o] = relu(b[o] + sum over k of patch(x, p)[k] W[k][o]),   x = pixels / 255 in the first layer
//
// Source: Chellapilla, Puri, Simard, "High performance convolutional neural networks for document processing" (2006),
// which unrolls patches into the rows of a matrix. Activations have their channels last, so that a patch is a few long
// runs, and only as many patches are unrolled at a time as the second-level cache holds. The first layer's patches
// are many short runs, so its product reads them in place.
//
// An image's features are bitwise identical for any batch and register width, so lent threads divide the images
// (core/process/parallel_pieces.hpp). After construction, it allocates only when it gets more threads than before.
#pragma once

#include <vector>

#include "core/numerics/aligned_buffer.hpp"
#include "core/policies/network_layout.hpp"
#include "core/process/parallel_pieces.hpp"

namespace prl {

class ImageEncoder {
 public:
  static constexpr int kPatchesAtOnce = 96;

  struct Layer {
    Convolution place;
    int height = 0;  // the height of the layer's input
    int width = 0;
    // Where an observation holds the pixels, if this is an image's first layer. That layer's patches are
    // [channel][y][x], and the other layers' are [y][x][channel].
    TypedField<std::uint8_t> pixels;
    int first_feature = -1;            // where an image's last layer puts its features
    AlignedBuffer<float> weights;      // [depth][outputs], in the order of a patch
    AlignedBuffer<float> activations;  // [rows][positions][outputs]
    // In a first layer, element k of patch p is the image's pixel patch_offsets[p] + element_offsets[k].
    std::vector<int> patch_offsets{};
    std::vector<int> element_offsets{};

    bool is_first() const { return pixels.size() > 0; }
    int depth() const { return place.filters.inputs; }
    int outputs() const { return place.filters.outputs; }
    int positions() const { return static_cast<int>(place.activations) / outputs(); }
    // The stride is padded, since rows that are a power of two apart would share few sets of the first-level cache.
    int patch_stride() const { return depth() + 16; }
    // Where a filter, which is [channel][y][x], has the patch's element k.
    int in_filter(int k) const {
      return is_first() ? k : k % place.channels * place.kernel * place.kernel + k / place.channels;
    }

    // Calls visit(number from 0, image, offset) for `count` patches, continuing from one image to the next. The offset
    // is that of the patch's first position in a plane of the input.
    template <typename Visit>
    void for_patches(int first, int count, const Visit& visit) const {
      const int columns = (width - place.kernel) / place.stride + 1;
      const int rows = positions() / columns;
      int image = first / positions();
      int y = first % positions() / columns;
      int x = first % columns;
      for (int number = 0; number < count; ++number) {
        visit(number, image, (y * width + x) * place.stride);
        if (++x < columns) continue;
        x = 0;
        if (++y < rows) continue;
        y = 0;
        ++image;
      }
    }
  };

  ImageEncoder(const NetworkLayout& layout, int max_rows);

  // Returns the hidden layers' inputs: each image's last activations, channels first, then the observation's vector.
  // `observations` are [rows][observation_size], without a mask.
  const float* forward(const float* parameters, const float* observations, int rows);

  // Returns into how many pieces a pass over that many images is divided. Each piece then has buffers for the calls below.
  int prepare_pieces(int images);

  // These give the backward pass the last forward()'s data. Patches are [count][patch_stride], and the caller may
  // overwrite them until the piece's next call. Only the given `elements` of each patch are written, if there are any.
  const std::vector<Layer>& layers() const { return layers_; }
  float* unroll(std::size_t layer, int first, int count, int piece = 0, IndexSpan elements = {});
  float* patches(int piece) { return scratch_[area(piece, 1)].patches.data(); }
  // One row's pixels for a first layer, divided by 255. They are valid until the piece's next call.
  const float* scaled_pixels(const Layer& layer, int row, int piece = 0);

 private:
  struct alignas(kCacheLineBytes) Scratch {
    AlignedBuffer<float> patches;
    AlignedBuffer<float> scaled;  // one image
    const std::uint8_t* scaled_from = nullptr;
  };

  void add_scratch();
  void pack_weights(Layer& layer, const float* parameters);
  void encode(const float* parameters, IndexSpan images, int piece);
  void convolve_in_place(Layer& layer, const float* bias, IndexSpan images, int piece);
  void convolve_unrolled(std::size_t l, const float* bias, IndexSpan images, int piece);
  void unroll_pixels(const Layer& layer, int first, int count, int piece);

  int observation_size_;
  int vector_size_;
  int feature_count_;
  int widest_patch_ = 0;
  double cost_ = 0.0;  // the multiply-adds of one row
  const float* observations_ = nullptr;
  std::vector<Layer> layers_;
  AlignedBuffer<float> transposed_;
  AlignedBuffer<float> features_;
  std::vector<Scratch> scratch_;  // by piece
};

}  // namespace prl
