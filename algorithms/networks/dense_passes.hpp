// The backward pass of dense layers, y = x W + b:   dW = x^T dy,   db = sum over rows of dy,   dx = dy W^T.
#pragma once

#include <span>

#include "core/numerics/aligned_buffer.hpp"
#include "core/policies/network_layout.hpp"
#include "core/process/parallel_pieces.hpp"

namespace prl {

// Writes dW and db to their places in `gradient`. With `adds` it adds them to the sums of earlier rows. A piece writes only
// its share of them, each element summed over all rows.
void dense_gradient(const DenseLayer& layer, const float* inputs, const float* d_outputs, int rows,
                    std::span<float> gradient, bool adds = false, Piece piece = {});
void bias_gradient(const DenseLayer& layer, const float* d_outputs, int rows, std::span<float> gradient, bool adds,
                   Piece piece = {});

// dense_gradient() for a layer with few outputs. `scratch` has the size of W, and all pieces share it.
void head_gradient(const DenseLayer& head, const float* inputs, const float* d_outputs, int rows, float* scratch,
                   std::span<float> gradient, bool adds = false, Piece piece = {});

// delta <- delta * act'(h), with the derivative written in terms of the activation h itself.
void pass_back_activation(Activation activation, const float* h, std::size_t count, float* delta);

// A layer's inputs x, [rows][inputs], as the results of an activation. Without `values`, a backward pass stops at x.
struct Activated {
  Activation activation = Activation::kTanh;
  const float* values = nullptr;
};

// dx = dy W^T * act'(x), from W^T as [outputs][inputs].
void pass_back_product(int rows, int outputs, int inputs, const float* d_outputs, const float* transposed_weights,
                       Activated x, float* d_inputs);

// dx = dy W^T * act'(x), from the layer's own W. `scratch` has room for two matrices of [rows][the wider side of W].
void pass_back_layer(const DenseLayer& layer, const float* parameters, int rows, const float* d_outputs, Activated x,
                     float* d_inputs, float* scratch);

}  // namespace prl
