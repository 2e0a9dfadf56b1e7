// Inference for acting: observations in, policy head and value out. Only a network on a GPU needs LibTorch.
//
//   h_0 = observation,  h_l = act(h_{l-1} W_l + b_l),  head = h_L W_p + b_p,  value = h'_L W_v + b_v
//
// A row's bits do not depend on the batch around it (core/numerics/matrix_product.hpp), so one environment's trajectory is the
// same whether its worker steps one environment or a thousand. Agrees with the LibTorch module within 1e-5.
#pragma once

#include <optional>

#include "core/numerics/aligned_buffer.hpp"
#include "core/policies/image_encoder.hpp"
#include "core/policies/image_kernel.hpp"
#include "core/policies/network_layout.hpp"
#include "core/policies/network_module.hpp"
#include "core/policies/observation_normaliser.hpp"

namespace prl {

// Applies the activation to `count` values in place.
void activate(Activation activation, float* values, std::size_t count);

// Learners have the same batches in every mode, so a user's module may compute those whole. In prl's own networks a row's
// bits never depend on its batch on the CPU, and always on a GPU.
enum class Batching { kIndependentRows, kWholeBatch };

class PolicyKernel {
 public:
  // Buffers for up to `max_rows` rows a call.
  PolicyKernel(const NetworkLayout& layout, int max_rows, Batching batching = Batching::kIndependentRows);

  // Whether the following calls have the parameters of the last one, so that a GPU or a module needs no new copy.
  void parameters_unchanged(bool unchanged) { unchanged_ = unchanged; }

  // Of a recurrent network: the following calls step from the states `before`, [rows][state_size], and write `after`, which
  // may be the same or null. Without, they start from zeros.
  void use_states(const float* before, float* after) {
    states_before_ = before;
    states_after_ = after;
  }

  // Heads are masked where a single agent's observations have a mask.
  // `parameters`: flat buffer of layout.parameter_count floats. `observations`: [rows][observation_size]. Writes
  // `heads` [rows][head_size] and `values` [rows]. Does not allocate. rows <= max_rows.
  void forward(const float* parameters, const float* observations, int rows, float* heads, float* values);

  // The policy head alone, [rows][policy_head.outputs]. Returns the last hidden activations, valid until the next call;
  // null on a GPU and with a module.
  const float* forward_policy(const float* parameters, const float* observations, int rows, float* heads);

  // The value alone, as for bootstrapping.
  void forward_value(const float* parameters, const float* observations, int rows, float* values);

  const NetworkLayout& layout() const { return layout_; }

 private:
  void mask(const float* observations, int rows, float* heads) const;
  // What the first dense layer takes.
  const float* inputs_of(const float* parameters, const float* observations, int rows);
  // Runs one stack of hidden layers and returns its last activations, [rows][width].
  const float* forward_stack(const float* parameters, std::size_t stack, const float* observations, int rows);
  const float* forward_core(const float* parameters, std::size_t stack, const float* inputs, int rows);
  // From the features of its stack to those of the policy head (0) or the value head (1). The former stay valid.
  const float* forward_branch(const float* parameters, std::size_t head, const float* features, int rows);
  const float* forward_layers(const float* parameters, const std::vector<DenseLayer>& layers, const float* inputs, int rows,
                              AlignedBuffer<float>* buffers) const;
  void forward_head(const DenseLayer& head, const float* parameters, const float* hidden, int rows, float* outputs);

  NetworkLayout layout_;
  ObservationNormaliser inputs_;
  AlignedBuffer<float> hidden_[2];
  AlignedBuffer<float> branch_[2];
  AlignedBuffer<float> head_weights_;  // [head_size][width]
  std::optional<ImageEncoder> encoder_;
  std::unique_ptr<ImageKernel> on_device_;
  std::unique_ptr<ModulePasses> module_;
  ModuleUse use_of_module_;
  bool unchanged_ = false;
  const float* states_before_ = nullptr;
  float* states_after_ = nullptr;
  AlignedBuffer<float> h_, c_, gates_, scratch_;  // of an LSTM
};

// y = x W + b for `rows` rows, without activation.
void forward_dense(const DenseLayer& layer, const float* parameters, const float* inputs, int rows, float* outputs);
// The same followed by activate(), but a ReLU takes no pass over memory of its own.
void forward_hidden(const DenseLayer& layer, Activation activation, const float* parameters, const float* inputs,
                    int rows, float* outputs);

}  // namespace prl
