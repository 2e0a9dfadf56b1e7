#include "algorithms/networks/image_network.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/numerics/matrix_product.hpp"
#include "core/numerics/transpose.hpp"

namespace prl {

ImageNetwork::ImageNetwork(const NetworkLayout& layout, int max_rows)
    : encoder_(layout, max_rows), rest_(layout, max_rows), feature_count_(layout.stacks.front().front().inputs) {
  std::size_t most = 0;
  for (const Convolution& layer : layout.convolutions) {
    const std::size_t weights = layer.filters.weight_count();
    filters_.push_back({AlignedBuffer<float>(weights), AlignedBuffer<float>(weights)});
    most = std::max(most, layer.activations);
  }
  delta_ = AlignedBuffer<float>(kImagesAtOnce * most);
  below_ = AlignedBuffer<float>(delta_.size());
}

void ImageNetwork::set_sequences(int /*part*/, const Sequences& sequences) {
  for (int part = 0; part < rest_.parts(); ++part) rest_.set_sequences(part, sequences);
}

void ImageNetwork::forward_part(int /*part*/, const float* parameters, const float* observations, int rows,
                                float* heads, float* values) {
  rows_ = rows;
  rest_.forward(parameters, encoder_.forward(parameters, observations, rows), rows, heads, values);
}

void ImageNetwork::add_first_gradient(std::size_t l, int first_image, int images, std::span<float> gradient) {
  const ImageEncoder::Layer& layer = encoder_.layers()[l];
  const std::size_t activations = layer.place.activations;
  for (int image = 0; image < images; ++image) {
    const int row = first_image + image;
    float* const delta = delta_.data() + area(image, 1) * activations;
    pass_back_activation(Activation::kRelu, layer.activations.data() + area(row, 1) * activations, activations, delta);
    const MatrixProduct product{.rows = layer.depth(),
                                .columns = layer.outputs(),
                                .depth = layer.positions(),
                                .a = encoder_.scaled_pixels(layer, row),
                                .b = delta,
                                .b_stride = layer.outputs(),
                                .c = filters_[l].gradient.data(),
                                .c_stride = layer.outputs(),
                                .adds = true};
    multiply_indirect({product, layer.element_offsets.data(), layer.patch_offsets.data()});
    bias_gradient(layer.place.filters, delta, layer.positions(), gradient, true);
  }
}

void ImageNetwork::pass_back(std::size_t l, int first_image, int images, std::span<float> gradient) {
  const ImageEncoder::Layer& layer = encoder_.layers()[l];
  const int outputs = layer.outputs();
  const int channels = layer.place.channels;
  const int run = layer.place.kernel * channels;
  const std::size_t input_size = area(layer.height * layer.width, channels);
  std::fill_n(below_.data(), area(images, 1) * input_size, 0.0F);
  const int before = first_image * layer.positions();
  for (int first = 0; first < images * layer.positions(); first += ImageEncoder::kPatchesAtOnce) {
    const int count = std::min(ImageEncoder::kPatchesAtOnce, images * layer.positions() - first);
    float* const delta = delta_.data() + area(first, outputs);
    pass_back_activation(Activation::kRelu, layer.activations.data() + area(before + first, outputs),
                         area(count, outputs), delta);
    float* const patches = encoder_.unroll(l, before + first, count);
    multiply({.rows = layer.depth(),
              .columns = outputs,
              .depth = count,
              .a = patches,
              .a_row_stride = 1,
              .a_depth_stride = layer.patch_stride(),
              .b = delta,
              .b_stride = outputs,
              .c = filters_[l].gradient.data(),
              .c_stride = outputs,
              .adds = true});
    bias_gradient(layer.place.filters, delta, count, gradient, true);
    multiply({.rows = count,
              .columns = layer.depth(),
              .depth = outputs,
              .a = delta,
              .a_row_stride = outputs,
              .b = filters_[l].transposed.data(),
              .b_stride = layer.depth(),
              .c = patches,
              .c_stride = layer.patch_stride()});
    layer.for_patches(first, count, [&](int number, int image, int offset) {
      const float* from = patches + area(number, layer.patch_stride());
      float* to = below_.data() + area(image, 1) * input_size + area(offset, channels);
      for (int y = 0; y < layer.place.kernel; ++y, from += run, to += area(layer.width, channels)) {
        std::transform(to, to + run, from, to, std::plus<>());
      }
    });
  }
  std::swap(delta_, below_);
}

void ImageNetwork::backward_part(int /*part*/, const float* parameters, const float* d_heads, const float* d_values,
                                 std::span<float> gradient) {
  rest_.backward(parameters, d_heads, d_values, gradient);
  float* const d_features = rest_.input_derivative(0);
  if (rest_.parts() > 1) {
    std::transform(d_features, d_features + area(rows_, feature_count_), rest_.input_derivative(1), d_features,
                   std::plus<>());
  }
  const std::vector<ImageEncoder::Layer>& layers = encoder_.layers();
  for (std::size_t l = 0; l < layers.size(); ++l) {
    transpose(layers[l].weights.data(), layers[l].depth(), layers[l].outputs(), filters_[l].transposed.data());
    std::ranges::fill(filters_[l].gradient.span(), 0.0F);
    std::fill_n(gradient.data() + layers[l].place.filters.bias_offset, layers[l].outputs(), 0.0F);
  }
  for (int first = 0; first < rows_; first += kImagesAtOnce) {
    const int images = std::min(kImagesAtOnce, rows_ - first);
    for (std::size_t l = layers.size(); l-- > 0;) {
      const ImageEncoder::Layer& layer = layers[l];
      for (int image = 0; layer.first_feature >= 0 && image < images; ++image) {
        transpose(d_features + area(first + image, feature_count_) + layer.first_feature, layer.outputs(),
                  layer.positions(), delta_.data() + area(image, 1) * layer.place.activations);
      }
      if (layer.is_first()) {
        add_first_gradient(l, first, images, gradient);
      } else {
        pass_back(l, first, images, gradient);
      }
    }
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
