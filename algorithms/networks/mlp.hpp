// One MLP on flat parameters, with derivatives in both directions.
//
//   forward   h_l = act(h_{l-1} W_l + b_l),   y = h_L W + b
//   backward  dense_passes.hpp
//   tangent   dh_l = act'(h_l) (dh_{l-1} W_l + h_{l-1} dW_l + db_l)
//
// The tangent is forward-mode differentiation: Pearlmutter, "Fast exact multiplication by the Hessian" (1994). The
// forward pass is bitwise identical to PolicyKernel's. Nothing is allocated after construction.
#pragma once

#include <span>
#include <vector>

#include "algorithms/networks/dense_passes.hpp"

namespace prl {

class Mlp {
 public:
  Mlp(MlpLayout layout, Activation activation, int max_rows);

  // Returns y, [rows][head.outputs]. `inputs` must stay valid for the calls below.
  const float* forward(const float* parameters, const float* inputs, int rows);
  const float* features() const { return activations_.back().data(); }

  // Writes this network's part of `gradient`, unless that is empty. `d_features` is a further derivative by h_L, or null.
  void backward(const float* parameters, const float* d_outputs, std::span<float> gradient,
                const float* d_features = nullptr);
  // Keeps only these rows, given in ascending order, for a backward pass that writes no gradient.
  void keep_rows(std::span<const int> rows);
  // Writes the derivative by the last `count` inputs, [rows][count]. Call it after backward().
  void last_inputs_gradient(const float* parameters, int count, float* d_inputs);

  // Writes the change of y along `direction`, a vector like the parameters.
  void tangent(const float* parameters, const float* direction, float* change);

 private:
  const float* inputs_of(std::size_t layer) const { return layer == 0 ? inputs_ : activations_[layer - 1].data(); }

  MlpLayout layout_;
  Activation activation_;
  int rows_ = 0;
  const float* inputs_ = nullptr;
  std::vector<AlignedBuffer<float>> activations_;
  AlignedBuffer<float> outputs_;
  Delta delta_;
  AlignedBuffer<float> spare_;         // [rows][widest layer or head]
  AlignedBuffer<float> head_weights_;  // [outputs][inputs], as the last forward pass used them
  AlignedBuffer<float> head_scratch_;
  AlignedBuffer<float> zeros_;  // biases for products that have none
};

}  // namespace prl
