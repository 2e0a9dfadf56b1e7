#include "algorithms/networks/image_network.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/numerics/matrix_product.hpp"
#include "core/numerics/transpose.hpp"

namespace prl {

ImageNetwork::ImageNetwork(const NetworkLayout& layout, int max_rows)
    : encoder_(layout, max_rows), rest_(layout, max_rows), feature_count_(layout.stacks.front().front().inputs) {
  for (const Convolution& layer : layout.convolutions) {
    const std::size_t weights = layer.filters.weight_count();
    filters_.push_back({AlignedBuffer<float>(weights), AlignedBuffer<float>(weights)});
  }
  reserve_block(kImagesAtOnce);
}

void ImageNetwork::reserve_block(int images) {
  if (images <= block_capacity_) return;
  block_capacity_ = images;
  for (std::size_t l = 0; l < filters_.size(); ++l) {
    filters_[l].delta = AlignedBuffer<float>(area(images, 1) * encoder_.layers()[l].place.activations);
  }
}

float* ImageNetwork::delta_of(std::size_t l, int image_in_block) {
  return filters_[l].delta.data() + area(image_in_block, 1) * encoder_.layers()[l].place.activations;
}

void ImageNetwork::set_sequences(int /*part*/, const Sequences& sequences) {
  for (int part = 0; part < rest_.parts(); ++part) rest_.set_sequences(part, sequences);
}

void ImageNetwork::forward_part(int /*part*/, const float* parameters, const float* observations, int rows,
                                float* heads, float* values) {
  rows_ = rows;
  rest_.forward(parameters, encoder_.forward(parameters, observations, rows), rows, heads, values);
}

void ImageNetwork::add_gradient(std::size_t l, IndexSpan block, std::span<float> gradient, Piece piece) {
  const ImageEncoder::Layer& layer = encoder_.layers()[l];
  const int outputs = layer.outputs();
  const int patches = block.count * layer.positions();
  const IndexSpan elements = piece.share_of(layer.depth());
  // An image's first layer reads the pixels in place, one image at a time.
  const int patches_at_once = layer.is_first() ? layer.positions() : ImageEncoder::kPatchesAtOnce;
  for (int first = 0; first < patches; first += patches_at_once) {
    MatrixProduct product{.rows = elements.count,
                          .columns = outputs,
                          .depth = std::min(patches_at_once, patches - first),
                          .a_row_stride = 1,
                          .a_depth_stride = layer.patch_stride(),
                          .b = delta_of(l, 0) + area(first, outputs),
                          .b_stride = outputs,
                          .c = filters_[l].gradient.data() + area(elements.first, outputs),
                          .c_stride = outputs,
                          .adds = true};
    bias_gradient(layer.place.filters, product.b, product.depth, gradient, true, piece);
    if (elements.count == 0) continue;
    if (layer.is_first()) {
      product.a = encoder_.scaled_pixels(layer, block.first + first / layer.positions(), piece.index);
      multiply_indirect({product, layer.element_offsets.data() + elements.first, layer.patch_offsets.data()});
    } else {
      const int first_patch = block.first * layer.positions() + first;
      product.a = encoder_.unroll(l, first_patch, product.depth, piece.index, elements) + elements.first;
      multiply(product);
    }
  }
}

void ImageNetwork::pass_back(std::size_t l, BlockRows images, int piece) {
  const ImageEncoder::Layer& layer = encoder_.layers()[l];
  const int outputs = layer.outputs();
  const int channels = layer.place.channels;
  const int run = layer.place.kernel * channels;
  const std::size_t input_size = area(layer.height * layer.width, channels);
  float* const below = delta_of(l - 1, images.first_in_block);
  float* const patches = encoder_.patches(piece);
  std::fill_n(below, area(images.count, 1) * input_size, 0.0F);
  for (int first = 0; first < images.count * layer.positions(); first += ImageEncoder::kPatchesAtOnce) {
    const int count = std::min(ImageEncoder::kPatchesAtOnce, images.count * layer.positions() - first);
    multiply({.rows = count,
              .columns = layer.depth(),
              .depth = outputs,
              .a = delta_of(l, images.first_in_block) + area(first, outputs),
              .a_row_stride = outputs,
              .b = filters_[l].transposed.data(),
              .b_stride = layer.depth(),
              .c = patches,
              .c_stride = layer.patch_stride()});
    layer.for_patches(first, count, [&](int number, int image, int offset) {
      const float* from = patches + area(number, layer.patch_stride());
      float* to = below + area(image, 1) * input_size + area(offset, channels);
      for (int y = 0; y < layer.place.kernel; ++y, from += run, to += area(layer.width, channels)) {
        std::transform(to, to + run, from, to, std::plus<>());
      }
    });
  }
}

void ImageNetwork::pass_back_images(BlockRows images, int piece) {
  float* const d_features = rest_.input_derivative(0) + area(images.first, feature_count_);
  if (rest_.parts() > 1) {
    const float* const of_value = rest_.input_derivative(1) + area(images.first, feature_count_);
    std::transform(d_features, d_features + area(images.count, feature_count_), of_value, d_features, std::plus<>());
  }
  for (std::size_t l = filters_.size(); l-- > 0;) {
    const ImageEncoder::Layer& layer = encoder_.layers()[l];
    for (int image = 0; layer.first_feature >= 0 && image < images.count; ++image) {
      transpose(d_features + area(image, feature_count_) + layer.first_feature, layer.outputs(), layer.positions(),
                delta_of(l, images.first_in_block + image));
    }
    const std::size_t activations = layer.place.activations;
    pass_back_activation(Activation::kRelu, layer.activations.data() + area(images.first, 1) * activations,
                         area(images.count, 1) * activations, delta_of(l, images.first_in_block));
    if (!layer.is_first()) pass_back(l, images, piece);
  }
}

void ImageNetwork::backward_part(int /*part*/, const float* parameters, const float* d_heads, const float* d_values,
                                 std::span<float> gradient) {
  rest_.backward(parameters, d_heads, d_values, gradient);
  const std::vector<ImageEncoder::Layer>& layers = encoder_.layers();
  for (std::size_t l = 0; l < layers.size(); ++l) {
    transpose(layers[l].weights.data(), layers[l].depth(), layers[l].outputs(), filters_[l].transposed.data());
    std::ranges::fill(filters_[l].gradient.span(), 0.0F);
    std::fill_n(gradient.data() + layers[l].place.filters.bias_offset, layers[l].outputs(), 0.0F);
  }
  const int pieces = encoder_.prepare_pieces(rows_);
  const int block_images = kImagesAtOnce * pieces;
  reserve_block(block_images);
  for (int first = 0; first < rows_; first += block_images) {
    const IndexSpan block{first, std::min(block_images, rows_ - first)};
    parallel_pieces(pieces, [&](Piece piece) {
      const IndexSpan own = piece.share_of(block.count);
      pass_back_images({{block.first + own.first, own.count}, own.first}, piece.index);
    });
    parallel_pieces(pieces, [&](Piece piece) {
      for (std::size_t l = 0; l < layers.size(); ++l) add_gradient(l, block, gradient, piece);
    });
  }
  for (std::size_t l = 0; l < layers.size(); ++l) {
    const ImageEncoder::Layer& layer = layers[l];
    float* const reordered = filters_[l].transposed.data();
    for (int k = 0; k < layer.depth(); ++k) {
      std::copy_n(filters_[l].gradient.data() + area(k, layer.outputs()), layer.outputs(),
                  reordered + area(layer.in_filter(k), layer.outputs()));
    }
    transpose(reordered, layer.depth(), layer.outputs(), gradient.data() + layer.place.filters.weight_offset);
  }
}

}  // namespace prl
