#include "core/policies/policy_kernel.hpp"

#include "core/numerics/float_math.hpp"
#include "core/numerics/matrix_product.hpp"
#include "core/policies/output_head.hpp"

namespace prl {

void activate(Activation activation, float* values, std::size_t count) {
  if (activation == Activation::kTanh) {
    for (std::size_t i = 0; i < count; ++i) values[i] = fast_tanh(values[i]);
  } else {
    for (std::size_t i = 0; i < count; ++i) values[i] = values[i] > 0.0F ? values[i] : 0.0F;
  }
}

void forward_dense(const DenseLayer& layer, const float* parameters, const float* inputs, int rows, float* outputs) {
  multiply({.rows = rows,
            .columns = layer.outputs,
            .depth = layer.inputs,
            .a = inputs,
            .a_row_stride = layer.inputs,
            .a_depth_stride = 1,
            .b = parameters + layer.weight_offset,
            .b_stride = layer.outputs,
            .bias = parameters + layer.bias_offset,
            .c = outputs,
            .c_stride = layer.outputs});
}

PolicyKernel::PolicyKernel(const NetworkLayout& layout, int max_rows, Batching batching)
    : layout_(layout),
      inputs_(layout, max_rows),
      images_(layout.spec.image ? make_image_kernel(layout) : nullptr),
      whole_batch_(images_ != nullptr && (batching == Batching::kWholeBatch || layout.spec.device != Device::kCpu)),
      features_(images_ != nullptr && !whole_batch_ ? area(max_rows, layout.stacks.front().front().inputs) : 0) {
  for (auto& buffer : hidden_) buffer = AlignedBuffer<float>(area(max_rows, layout_.widest_layer()));
  head_weights_ = AlignedBuffer<float>(layout_.policy_head.weight_count());
}

const float* PolicyKernel::inputs_of(const float* parameters, const float* observations, int rows) {
  if (images_ == nullptr) return inputs_.apply(parameters, observations, rows);
  images_->features(parameters, observations, rows, features_.data());
  return features_.data();
}

const float* PolicyKernel::forward_stack(const float* parameters, std::size_t stack, const float* observations,
                                         int rows) {
  const float* inputs = observations;
  int target = 0;
  for (const DenseLayer& layer : layout_.stacks[stack]) {
    float* outputs = hidden_[target].data();
    forward_dense(layer, parameters, inputs, rows, outputs);
    activate(layout_.spec.activation, outputs, area(rows, layer.outputs));
    inputs = outputs;
    target = 1 - target;
  }
  return inputs;
}

void PolicyKernel::forward_head(const DenseLayer& head, const float* parameters, const float* hidden, int rows,
                                float* outputs) {
  const float* weights = weights_by_output(head, parameters, head_weights_.data());
  apply_head(head, parameters, weights, hidden, rows, outputs);
}

void PolicyKernel::forward(const float* parameters, const float* observations, int rows, float* heads, float* values) {
  if (whole_batch_) return images_->forward(parameters, unchanged_, observations, rows, heads, values);
  observations = inputs_of(parameters, observations, rows);
  const float* hidden = forward_stack(parameters, 0, observations, rows);
  forward_head(layout_.policy_head, parameters, hidden, rows, heads);
  if (!layout_.spec.shared_trunk) hidden = forward_stack(parameters, layout_.value_stack(), observations, rows);
  forward_head(layout_.value_head, parameters, hidden, rows, values);
}

const float* PolicyKernel::forward_policy(const float* parameters, const float* observations, int rows, float* heads) {
  if (whole_batch_) {
    images_->forward(parameters, unchanged_, observations, rows, heads, nullptr);
    return nullptr;
  }
  const float* hidden = forward_stack(parameters, 0, inputs_of(parameters, observations, rows), rows);
  forward_head(layout_.policy_head, parameters, hidden, rows, heads);
  return hidden;
}

void PolicyKernel::forward_value(const float* parameters, const float* observations, int rows, float* values) {
  if (whole_batch_) return images_->forward(parameters, unchanged_, observations, rows, nullptr, values);
  observations = inputs_of(parameters, observations, rows);
  const float* hidden = forward_stack(parameters, layout_.value_stack(), observations, rows);
  forward_head(layout_.value_head, parameters, hidden, rows, values);
}

}  // namespace prl
