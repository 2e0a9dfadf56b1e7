// One MLP on flat parameters, with derivatives in both directions.
//
//   forward   h_l = act(h_{l-1} W_l + b_l),   y = h_L W + b
//   backward  hidden_layers.hpp, which also says how lent threads divide the passes
//   tangent   dh_l = act'(h_l) (dh_{l-1} W_l + h_{l-1} dW_l + db_l)
//
// The tangent is forward-mode differentiation: Pearlmutter, "Fast exact multiplication by the Hessian" (1994). The
// forward pass is bitwise identical to PolicyKernel's. Nothing is allocated after construction.
#pragma once

#include <span>
#include <vector>

#include "algorithms/networks/hidden_layers.hpp"

namespace prl {

class Mlp {
 public:
  Mlp(MlpLayout layout, Activation activation, int max_rows);

  // Returns y, [rows][head.outputs]. `inputs` must stay valid for the calls below.
  const float* forward(const float* parameters, const float* inputs, int rows);
  const float* features() const { return hidden_.values(hidden_.depth(), 0); }

  // Writes this network's part of `gradient`, unless that is empty. `d_features` is a further derivative by h_L, or null.
  void backward(const float* parameters, const float* d_outputs, std::span<float> gradient,
                const float* d_features = nullptr);
  // Keeps only these rows, given in ascending order, for a backward pass that writes no gradient.
  void keep_rows(std::span<const int> rows);
  // Does what keep_rows() and backward() do for some rows of a span that begins at `first`, and writes the derivative by
  // the last `count` inputs, [rows][count]. It touches no other span's rows, so threads may call it at the same time.
  void last_inputs_gradient_of_rows(const float* parameters, std::span<const int> rows, int first,
                                    const float* d_outputs, int count, float* d_inputs);

  // The multiply-adds of one row's forward pass.
  double cost() const { return hidden_.cost() + static_cast<double>(layout_.head.weight_count()); }

  // Writes the change of y along `direction`, a vector like the parameters.
  void tangent(const float* parameters, const float* direction, float* change);

 private:
  // `d_outputs` and `d_features` begin with the first of the rows.
  void pass_back(const float* parameters, const float* d_outputs, const float* d_features, BlockRows rows);
  void pass_to_last_inputs(const float* parameters, int count, BlockRows rows, float* d_inputs);
  void tangent_of_rows(const float* parameters, const float* direction, const float* head_direction, BlockRows rows,
                       float* change);

  MlpLayout layout_;
  Activation activation_;
  int rows_ = 0;
  int widest_;  // of the layers and the head
  HiddenLayers hidden_;
  AlignedBuffer<float> outputs_;
  AlignedBuffer<float> spare_;         // [rows][widest_]
  AlignedBuffer<float> head_weights_;  // [outputs][inputs], as the last forward pass used them
  AlignedBuffer<float> head_scratch_;
  AlignedBuffer<float> zeros_;  // biases for products that have none
};

}  // namespace prl
