#include "algorithms/networks/dense_passes.hpp"

#include <algorithm>
#include <utility>

#include "core/numerics/lanes.hpp"
#include "core/numerics/matrix_product.hpp"
#include "core/numerics/transpose.hpp"

namespace prl {
namespace {

// Pieces that write different columns of a matrix then share no cache line.
constexpr int kLineFloats = kCacheLineBytes / sizeof(float);

// pass_back_product() for some columns of dx, from those columns of W^T as [outputs][columns.count].
void pass_back_columns(int rows, int outputs, int inputs, IndexSpan columns, const float* d_outputs,
                       const float* transposed_weights, Activated x, float* d_inputs) {
  const Epilogue derivative = x.activation == Activation::kTanh ? Epilogue::kTanhDerivative : Epilogue::kReluDerivative;
  multiply({.rows = rows,
            .columns = columns.count,
            .depth = outputs,
            .a = d_outputs,
            .a_row_stride = outputs,
            .b = transposed_weights,
            .b_stride = columns.count,
            .c = d_inputs + columns.first,
            .c_stride = inputs,
            .epilogue = x.values != nullptr ? derivative : Epilogue::kNone,
            .activations = x.values != nullptr ? x.values + columns.first : nullptr});
}

}  // namespace

void dense_gradient(const DenseLayer& layer, const float* inputs, const float* d_outputs, int rows,
                    std::span<float> gradient, bool adds, Piece piece) {
  // A piece reads one factor whole and only its share of the other, so the wider factor is divided.
  const bool by_inputs = layer.inputs >= layer.outputs;
  const IndexSpan own_inputs = (by_inputs ? piece : Piece{}).share_of(layer.inputs);
  const IndexSpan own_outputs = (by_inputs ? Piece{} : piece).share_of(layer.outputs, kLineFloats);
  if (own_inputs.count > 0 && own_outputs.count > 0) {
    multiply({.rows = own_inputs.count,
              .columns = own_outputs.count,
              .depth = rows,
              .a = inputs + own_inputs.first,
              .a_row_stride = 1,
              .a_depth_stride = layer.inputs,
              .b = d_outputs + own_outputs.first,
              .b_stride = layer.outputs,
              .bias = nullptr,
              .c = gradient.data() + layer.weight_offset + area(own_inputs.first, layer.outputs) + own_outputs.first,
              .c_stride = layer.outputs,
              .adds = adds});
  }
  bias_gradient(layer, d_outputs, rows, gradient, adds, piece);
}

void bias_gradient(const DenseLayer& layer, const float* d_outputs, int rows, std::span<float> gradient, bool adds,
                   Piece piece) {
  const IndexSpan own = piece.share_of(layer.outputs, kLineFloats);
  if (own.count == 0) return;
  // The sum over rows is computed as a product with a row of ones, whose sums stay in registers.
  constexpr float kOne = 1.0F;
  multiply({.rows = 1,
            .columns = own.count,
            .depth = rows,
            .a = &kOne,
            .a_row_stride = 0,
            .a_depth_stride = 0,
            .b = d_outputs + own.first,
            .b_stride = layer.outputs,
            .bias = nullptr,
            .c = gradient.data() + layer.bias_offset + own.first,
            .c_stride = layer.outputs,
            .adds = adds});
}

void pass_back_activation(Activation activation, const float* h, std::size_t count, float* delta) {
  if (activation == Activation::kTanh) {
    for (std::size_t i = 0; i < count; ++i) delta[i] *= 1.0F - h[i] * h[i];
  } else {
    for (std::size_t i = 0; i < count; ++i) delta[i] = h[i] > 0.0F ? delta[i] : 0.0F;
  }
}

void head_gradient(const DenseLayer& head, const float* inputs, const float* d_outputs, int rows, float* scratch,
                   std::span<float> gradient, bool adds, Piece piece) {
  bias_gradient(head, d_outputs, rows, gradient, adds, piece);
  const IndexSpan own = piece.share_of(head.inputs, kLineFloats);
  if (own.count == 0) return;
  float* const d_weights = gradient.data() + head.weight_offset + area(own.first, head.outputs);
  float* const by_output = scratch + area(own.first, head.outputs);
  if (adds) transpose(d_weights, own.count, head.outputs, by_output);
  // The few outputs of a head would leave most lanes empty: the transposed product has them as rows.
  multiply({.rows = head.outputs,
            .columns = own.count,
            .depth = rows,
            .a = d_outputs,
            .a_row_stride = 1,
            .a_depth_stride = head.outputs,
            .b = inputs + own.first,
            .b_stride = head.inputs,
            .bias = nullptr,
            .c = by_output,
            .c_stride = own.count,
            .adds = adds});
  transpose(by_output, head.outputs, own.count, d_weights);
}

void pass_back_product(int rows, int outputs, int inputs, const float* d_outputs, const float* transposed_weights,
                       Activated x, float* d_inputs) {
  pass_back_columns(rows, outputs, inputs, {0, inputs}, d_outputs, transposed_weights, x, d_inputs);
}

void pass_back_layer(const DenseLayer& layer, const float* parameters, int rows, const float* d_outputs, Activated x,
                     float* d_inputs, float* scratch) {
  const float* weights = parameters + layer.weight_offset;
  // dx = dy W^T is computed as (W dy^T)^T if the layer has more outputs than rows, so that less has to be transposed.
  // But a product skips zeros only in its first factor, which behind a ReLU gains more unless the rows are few.
  constexpr int kFewestSparseRows = kLaneCount == 16 ? 96 : 64;
  const bool skips_zeros = x.activation == Activation::kRelu && rows >= kFewestSparseRows;
  if (layer.outputs <= rows || skips_zeros) {
    // W is transposed in parts, which are still in the cache when the product reads them. With AVX-512, a product that
    // skips zeros is fastest with 128 columns.
    constexpr int kInputsAtOnce = kLaneCount == 16 ? 128 : 64;
    static_assert(kInputsAtOnce <= 2 * kFewestSparseRows, "A part must fit the scratch space.");
    for (int first = 0; first < layer.inputs; first += kInputsAtOnce) {
      const IndexSpan columns{first, std::min(kInputsAtOnce, layer.inputs - first)};
      transpose(weights + area(first, layer.outputs), columns.count, layer.outputs, scratch);
      pass_back_columns(rows, layer.outputs, layer.inputs, columns, d_outputs, scratch, x, d_inputs);
    }
  } else {
    float* const by_input = scratch + area(rows, layer.outputs);
    transpose(d_outputs, rows, layer.outputs, scratch);
    multiply_whole(layer.inputs, layer.outputs, rows, weights, scratch, by_input);
    transpose(by_input, layer.inputs, rows, d_inputs);
    if (x.values != nullptr) pass_back_activation(x.activation, x.values, area(rows, layer.inputs), d_inputs);
  }
}

}  // namespace prl
