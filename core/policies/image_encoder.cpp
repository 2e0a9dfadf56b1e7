#include "core/policies/image_encoder.hpp"

#include <algorithm>

#include "core/numerics/matrix_product.hpp"
#include "core/numerics/transpose.hpp"

namespace prl {
namespace {

void locate_pixels(ImageEncoder::Layer& layer) {
  layer.for_patches(0, layer.positions(),
                    [&](int /*number*/, int /*image*/, int offset) { layer.patch_offsets.push_back(offset); });
  for (int channel = 0; channel < layer.place.channels; ++channel) {
    for (int y = 0; y < layer.place.kernel; ++y) {
      const int line = (channel * layer.height + y) * layer.width;
      for (int x = 0; x < layer.place.kernel; ++x) layer.element_offsets.push_back(line + x);
    }
  }
}

// The product that computes the activations of `count` patches. Its caller says where the patches are.
MatrixProduct product_of_patches(ImageEncoder::Layer& layer, const float* bias, int first, int count) {
  return {.rows = count,
          .columns = layer.outputs(),
          .depth = layer.depth(),
          .b = layer.weights.data(),
          .b_stride = layer.outputs(),
          .bias = bias,
          .c = layer.activations.data() + area(first, layer.outputs()),
          .c_stride = layer.outputs(),
          .epilogue = Epilogue::kRelu};
}

}  // namespace

ImageEncoder::ImageEncoder(const NetworkLayout& layout, int max_rows)
    : observation_size_(layout.spec.observation_size),
      vector_size_(layout.spec.vector_size()),
      feature_count_(layout.stacks.front().front().inputs),
      features_(area(max_rows, feature_count_)) {
  int feature = 0;
  std::size_t most_weights = 0;
  for (std::size_t image = 0; image < layout.fields.images.size(); ++image) {
    const TypedField<std::uint8_t>& pixels = layout.fields.images[image];
    int height = pixels.shape[1];
    int width = pixels.shape[2];
    for (int l = 0; l < layout.convolutions_of_image[image]; ++l) {
      const Convolution& place = layout.convolutions[layers_.size()];
      layers_.push_back({place, height, width, l == 0 ? pixels : TypedField<std::uint8_t>(), -1,
                         AlignedBuffer<float>(place.filters.weight_count()),
                         AlignedBuffer<float>(area(max_rows, 1) * place.activations)});
      if (l == 0) locate_pixels(layers_.back());
      height = (height - place.kernel) / place.stride + 1;
      width = (width - place.kernel) / place.stride + 1;
      widest_patch_ = std::max(widest_patch_, layers_.back().patch_stride());
      cost_ += static_cast<double>(place.activations) * place.filters.inputs;
      most_weights = std::max(most_weights, place.filters.weight_count());
    }
    layers_.back().first_feature = feature;
    feature += static_cast<int>(layers_.back().place.activations);
  }
  transposed_ = AlignedBuffer<float>(most_weights);
  add_scratch();
}

void ImageEncoder::add_scratch() {
  scratch_.push_back({AlignedBuffer<float>(area(kPatchesAtOnce, widest_patch_)),
                      AlignedBuffer<float>(area(observation_size_, sizeof(float)))});
}

int ImageEncoder::prepare_pieces(int images) {
  const int pieces = pieces_for(images, cost_);
  while (scratch_.size() < area(pieces, 1)) add_scratch();
  return pieces;
}

void ImageEncoder::pack_weights(Layer& layer, const float* parameters) {
  transpose(parameters + layer.place.filters.weight_offset, layer.outputs(), layer.depth(), transposed_.data());
  for (int k = 0; k < layer.depth(); ++k) {
    std::copy_n(transposed_.data() + area(layer.in_filter(k), layer.outputs()), layer.outputs(),
                layer.weights.data() + area(k, layer.outputs()));
  }
}

const float* ImageEncoder::scaled_pixels(const Layer& layer, int row, int piece) {
  Scratch& own = scratch_[area(piece, 1)];
  const std::uint8_t* const pixels = layer.pixels.of(observations_ + area(row, observation_size_));
  if (pixels != own.scaled_from) {
    std::transform(pixels, pixels + layer.pixels.size(), own.scaled.data(),
                   [](std::uint8_t pixel) { return static_cast<float>(pixel) * (1.0F / 255.0F); });
    own.scaled_from = pixels;
  }
  return own.scaled.data();
}

void ImageEncoder::unroll_pixels(const Layer& layer, int first, int count, int piece) {
  layer.for_patches(first, count, [&](int number, int image, int offset) {
    const float* const corner = scaled_pixels(layer, image, piece) + offset;
    float* to = patches(piece) + area(number, layer.patch_stride());
    for (const int element : layer.element_offsets) *to++ = corner[element];
  });
}

float* ImageEncoder::unroll(std::size_t layer, int first, int count, int piece, IndexSpan elements) {
  const Layer& own = layers_[layer];
  float* const unrolled = patches(piece);
  if (own.is_first()) {
    unroll_pixels(own, first, count, piece);
    return unrolled;
  }
  if (elements.count == 0) elements = {0, own.depth()};
  const Layer& below = layers_[layer - 1];
  const int channels = own.place.channels;
  const int run = own.place.kernel * channels;
  const int first_run = elements.first / run;
  own.for_patches(first, count, [&](int number, int image, int offset) {
    const float* corner = below.activations.data() + area(image, 1) * below.place.activations + area(offset, channels);
    float* const to = unrolled + area(number, own.patch_stride());
    for (int y = first_run; y * run < elements.end(); ++y) {
      const int begin = std::max(y * run, elements.first);
      const int end = std::min((y + 1) * run, elements.end());
      std::copy_n(corner + area(y * own.width, channels) + (begin - y * run), end - begin, to + begin);
    }
  });
  return unrolled;
}

void ImageEncoder::convolve_in_place(Layer& layer, const float* bias, IndexSpan images, int piece) {
  for (int row = images.first; row < images.end(); ++row) {
    MatrixProduct product = product_of_patches(layer, bias, row * layer.positions(), layer.positions());
    product.a = scaled_pixels(layer, row, piece);
    multiply_indirect({product, layer.patch_offsets.data(), layer.element_offsets.data()});
  }
}

void ImageEncoder::convolve_unrolled(std::size_t l, const float* bias, IndexSpan images, int piece) {
  Layer& layer = layers_[l];
  const int end = images.end() * layer.positions();
  for (int first = images.first * layer.positions(); first < end; first += kPatchesAtOnce) {
    const int count = std::min(kPatchesAtOnce, end - first);
    MatrixProduct product = product_of_patches(layer, bias, first, count);
    product.a = unroll(l, first, count, piece);
    product.a_row_stride = layer.patch_stride();
    multiply(product);
  }
}

void ImageEncoder::encode(const float* parameters, IndexSpan images, int piece) {
  for (std::size_t l = 0; l < layers_.size(); ++l) {
    Layer& layer = layers_[l];
    const float* const bias = parameters + layer.place.filters.bias_offset;
    if (layer.is_first()) {
      convolve_in_place(layer, bias, images, piece);
    } else {
      convolve_unrolled(l, bias, images, piece);
    }
    for (int row = images.first; layer.first_feature >= 0 && row < images.end(); ++row) {
      transpose(layer.activations.data() + area(row, 1) * layer.place.activations, layer.positions(), layer.outputs(),
                features_.data() + area(row, feature_count_) + layer.first_feature);
    }
  }
  for (int row = images.first + 1; row <= images.end(); ++row) {
    std::copy_n(observations_ + area(row, observation_size_) - vector_size_, vector_size_,
                features_.data() + area(row, feature_count_) - vector_size_);
  }
}

const float* ImageEncoder::forward(const float* parameters, const float* observations, int rows) {
  observations_ = observations;
  for (Scratch& own : scratch_) own.scaled_from = nullptr;
  for (Layer& layer : layers_) pack_weights(layer, parameters);
  parallel_pieces(prepare_pieces(rows), [&](Piece piece) { encode(parameters, piece.share_of(rows), piece.index); });
  return features_.data();
}

}  // namespace prl
