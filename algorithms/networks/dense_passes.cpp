#include "algorithms/networks/dense_passes.hpp"

#include <algorithm>
#include <utility>

#include "core/numerics/matrix_product.hpp"
#include "core/numerics/transpose.hpp"

namespace prl {
namespace {

struct Columns {
  int first;
  int count;
};

// pass_back_product() for some columns of dx, from those columns of W^T as [outputs][columns.count].
void pass_back_columns(int rows, int outputs, int inputs, Columns columns, const float* d_outputs,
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
                    std::span<float> gradient, bool adds) {
  multiply({.rows = layer.inputs,
            .columns = layer.outputs,
            .depth = rows,
            .a = inputs,
            .a_row_stride = 1,
            .a_depth_stride = layer.inputs,
            .b = d_outputs,
            .b_stride = layer.outputs,
            .bias = nullptr,
            .c = gradient.data() + layer.weight_offset,
            .c_stride = layer.outputs,
            .adds = adds});
  bias_gradient(layer, d_outputs, rows, gradient, adds);
}

void bias_gradient(const DenseLayer& layer, const float* d_outputs, int rows, std::span<float> gradient, bool adds) {
  // The sum over rows is computed as a product with a row of ones, whose sums stay in registers.
  constexpr float kOne = 1.0F;
  multiply({.rows = 1,
            .columns = layer.outputs,
            .depth = rows,
            .a = &kOne,
            .a_row_stride = 0,
            .a_depth_stride = 0,
            .b = d_outputs,
            .b_stride = layer.outputs,
            .bias = nullptr,
            .c = gradient.data() + layer.bias_offset,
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
                   std::span<float> gradient, bool adds) {
  // The few outputs of a head would leave most lanes empty: the transposed product has them as rows.
  multiply({.rows = head.outputs,
            .columns = head.inputs,
            .depth = rows,
            .a = d_outputs,
            .a_row_stride = 1,
            .a_depth_stride = head.outputs,
            .b = inputs,
            .b_stride = head.inputs,
            .bias = nullptr,
            .c = scratch,
            .c_stride = head.inputs,
            .adds = adds});
  transpose(scratch, head.outputs, head.inputs, gradient.data() + head.weight_offset);
  for (int j = 0; j < head.outputs; ++j) {
    float sum = adds ? gradient[head.bias_offset + static_cast<std::size_t>(j)] : 0.0F;
    for (int r = 0; r < rows; ++r) sum += d_outputs[r * head.outputs + j];
    gradient[head.bias_offset + static_cast<std::size_t>(j)] = sum;
  }
}

void pass_back_product(int rows, int outputs, int inputs, const float* d_outputs, const float* transposed_weights,
                       Activated x, float* d_inputs) {
  pass_back_columns(rows, outputs, inputs, {0, inputs}, d_outputs, transposed_weights, x, d_inputs);
}

void Delta::pass_back(const DenseLayer& layer, const float* parameters, int rows) {
  pass_back(layer, parameters, rows, {});
}

void Delta::pass_back(const DenseLayer& layer, const float* parameters, int rows, Activated x) {
  const float* weights = parameters + layer.weight_offset;
  float* transposed = transposed_.data();
  float* below = below_.data();
  // dx = dy W^T is computed as (W dy^T)^T if the layer has more outputs than rows, so that less has to be transposed.
  // But a product skips zeros only in its first factor, which behind a ReLU gains more unless the rows are few.
  constexpr int kFewestSparseRows = 96;
  const bool skips_zeros = x.activation == Activation::kRelu && rows >= kFewestSparseRows;
  if (layer.outputs <= rows || skips_zeros) {
    // W is transposed in parts, which are still in the cache when the product reads them.
    constexpr int kInputsAtOnce = 64;
    static_assert(kInputsAtOnce <= kFewestSparseRows, "A part must fit a buffer of [rows][width].");
    for (int first = 0; first < layer.inputs; first += kInputsAtOnce) {
      const Columns columns{first, std::min(kInputsAtOnce, layer.inputs - first)};
      transpose(weights + area(first, layer.outputs), columns.count, layer.outputs, transposed);
      pass_back_columns(rows, layer.outputs, layer.inputs, columns, values_.data(), transposed, x, below);
    }
    std::swap(values_, below_);
  } else {
    transpose(values_.data(), rows, layer.outputs, transposed);
    multiply_whole(layer.inputs, layer.outputs, rows, weights, transposed, below);
    transpose(below, layer.inputs, rows, values_.data());
    if (x.values != nullptr) pass_back_activation(x.activation, x.values, area(rows, layer.inputs), values_.data());
  }
}

}  // namespace prl
