#include "core/policies/policy_kernel.hpp"

#include "core/numerics/matrix_product.hpp"
#include "core/numerics/tanh_lanes.hpp"
#include "core/policies/lstm.hpp"
#include "core/policies/output_head.hpp"

#include <algorithm>

namespace prl {

void activate(Activation activation, float* values, std::size_t count) {
  if (activation == Activation::kTanh) {
    tanh_in_place(values, count);
  } else {
    for (std::size_t i = 0; i < count; ++i) values[i] = values[i] > 0.0F ? values[i] : 0.0F;
  }
}

namespace {

void multiply_layer(const DenseLayer& layer, Epilogue epilogue, const float* parameters, const float* inputs, int rows,
                    float* outputs) {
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
            .c_stride = layer.outputs,
            .epilogue = epilogue});
}

}  // namespace

void forward_dense(const DenseLayer& layer, const float* parameters, const float* inputs, int rows, float* outputs) {
  multiply_layer(layer, Epilogue::kNone, parameters, inputs, rows, outputs);
}

void forward_hidden(const DenseLayer& layer, Activation activation, const float* parameters, const float* inputs,
                    int rows, float* outputs) {
  const bool fused = activation == Activation::kRelu;
  multiply_layer(layer, fused ? Epilogue::kRelu : Epilogue::kNone, parameters, inputs, rows, outputs);
  if (!fused) activate(activation, outputs, area(rows, layer.outputs));
}

PolicyKernel::PolicyKernel(const NetworkLayout& layout, int max_rows, Batching batching)
    : layout_(layout),
      inputs_(layout, max_rows, layout.spec.masked ? layout.spec.step_observation_size() : 0),
      use_of_module_(batching == Batching::kWholeBatch ? ModuleUse::kLearning : ModuleUse::kActing) {
  if (const NetworkModule* const module = layout.spec.module.get()) {
    module_ = layout.spec.device == Device::kCuda ? module->make_gpu_passes() : module->make_passes();
    return;
  }
  if (layout.spec.device != Device::kCpu && !layout.spec.recurrent) on_device_ = make_image_kernel(layout);
  if (layout.spec.image && on_device_ == nullptr) encoder_.emplace(layout, max_rows);
  for (auto& buffer : hidden_) buffer = AlignedBuffer<float>(area(max_rows, layout_.widest_layer()));
  if (!layout_.branches[0].empty() || !layout_.branches[1].empty()) {
    for (auto& buffer : branch_) buffer = AlignedBuffer<float>(hidden_[0].size());
  }
  head_weights_ = AlignedBuffer<float>(layout_.policy_head.weight_count());
  if (!layout.spec.recurrent) return;
  for (auto* state : {&h_, &c_}) *state = AlignedBuffer<float>(area(max_rows, layout.spec.hidden.back()));
  for (auto* gates : {&gates_, &scratch_}) *gates = AlignedBuffer<float>(4 * h_.size());
}

void PolicyKernel::mask(const float* observations, int rows, float* heads) const {
  if (layout_.spec.masked) mask_heads(layout_.fields.mask, observations, rows, heads);
}

const float* PolicyKernel::inputs_of(const float* parameters, const float* observations, int rows) {
  const float* inputs = inputs_.apply(parameters, observations, rows);
  return encoder_ ? encoder_->forward(parameters, inputs, rows) : inputs;
}

const float* PolicyKernel::forward_layers(const float* parameters, const std::vector<DenseLayer>& layers,
                                          const float* inputs, int rows, AlignedBuffer<float>* buffers) const {
  int target = 0;
  for (const DenseLayer& layer : layers) {
    float* outputs = buffers[target].data();
    forward_hidden(layer, layout_.spec.activation, parameters, inputs, rows, outputs);
    inputs = outputs;
    target = 1 - target;
  }
  return inputs;
}

const float* PolicyKernel::forward_stack(const float* parameters, std::size_t stack, const float* observations,
                                         int rows) {
  const float* features = forward_layers(parameters, layout_.stacks[stack], observations, rows, hidden_);
  return layout_.spec.recurrent ? forward_core(parameters, stack, features, rows) : features;
}

const float* PolicyKernel::forward_branch(const float* parameters, std::size_t head, const float* features, int rows) {
  return forward_layers(parameters, layout_.branches[head], features, rows, branch_);
}

const float* PolicyKernel::forward_core(const float* parameters, std::size_t stack, const float* inputs, int rows) {
  const LstmLayer& core = layout_.cores[stack];
  const int width = core.width();
  const auto place = [&](int row) { return area(row, layout_.spec.state_size()) + stack * area(2, width); };
  for (int row = 0; row < rows; ++row) {
    for (int k = 0; k < 2; ++k) {
      float* const to = (k == 0 ? h_ : c_).data() + area(row, width);
      if (states_before_ == nullptr) {
        std::fill_n(to, width, 0.0F);
      } else {
        std::copy_n(states_before_ + place(row) + area(k, width), width, to);
      }
    }
  }
  forward_dense(core.input, parameters, inputs, rows, gates_.data());
  lstm_step(core, parameters, {rows, gates_.data(), h_.data(), c_.data(), h_.data(), c_.data()}, scratch_.data());
  for (int row = 0; states_after_ != nullptr && row < rows; ++row) {
    float* const after_h = std::copy_n(h_.data() + area(row, width), width, states_after_ + place(row));
    std::copy_n(c_.data() + area(row, width), width, after_h);
  }
  return h_.data();
}

void PolicyKernel::forward_head(const DenseLayer& head, const float* parameters, const float* hidden, int rows,
                                float* outputs) {
  const float* weights = weights_by_output(head, parameters, head_weights_.data());
  apply_head(head, parameters, weights, hidden, rows, outputs);
}

void PolicyKernel::forward(const float* parameters, const float* observations, int rows, float* heads, float* values) {
  const float* inputs = inputs_of(parameters, observations, rows);
  if (module_ != nullptr) {
    module_->infer({parameters, inputs, rows, heads, values, unchanged_}, use_of_module_);
  } else if (on_device_ != nullptr) {
    on_device_->forward(parameters, unchanged_, inputs, rows, heads, values);
  } else {
    const float* hidden = forward_stack(parameters, 0, inputs, rows);
    forward_head(layout_.policy_head, parameters, forward_branch(parameters, 0, hidden, rows), rows, heads);
    if (!layout_.spec.shared_trunk) hidden = forward_stack(parameters, layout_.value_stack(), inputs, rows);
    forward_head(layout_.value_head, parameters, forward_branch(parameters, 1, hidden, rows), rows, values);
  }
  mask(observations, rows, heads);
}

const float* PolicyKernel::forward_policy(const float* parameters, const float* observations, int rows, float* heads) {
  const float* inputs = inputs_of(parameters, observations, rows);
  const float* hidden = nullptr;
  if (module_ != nullptr) {
    module_->infer({parameters, inputs, rows, heads, nullptr, unchanged_}, ModuleUse::kEvaluation);
  } else if (on_device_ != nullptr) {
    on_device_->forward(parameters, unchanged_, inputs, rows, heads, nullptr);
  } else {
    hidden = forward_branch(parameters, 0, forward_stack(parameters, 0, inputs, rows), rows);
    forward_head(layout_.policy_head, parameters, hidden, rows, heads);
  }
  mask(observations, rows, heads);
  return hidden;
}

void PolicyKernel::forward_value(const float* parameters, const float* observations, int rows, float* values) {
  const float* inputs = inputs_of(parameters, observations, rows);
  if (module_ != nullptr) return module_->infer({parameters, inputs, rows, nullptr, values, unchanged_}, use_of_module_);
  if (on_device_ != nullptr) return on_device_->forward(parameters, unchanged_, inputs, rows, nullptr, values);
  const float* hidden = forward_stack(parameters, layout_.value_stack(), inputs, rows);
  forward_head(layout_.value_head, parameters, forward_branch(parameters, 1, hidden, rows), rows, values);
}

}  // namespace prl
