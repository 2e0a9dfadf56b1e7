// Wraps a network with an input layer that normalises observations (core/policies/observation_normaliser.hpp). The
// statistics have no gradient. If observations end with an action mask, the wrapper strips it and masks the logits.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "algorithms/networks/differentiable_network.hpp"
#include "core/policies/observation_normaliser.hpp"

namespace prl {

class NormalisedNetwork final : public DifferentiableNetwork {
 public:
  NormalisedNetwork(std::unique_ptr<DifferentiableNetwork> network, const NetworkLayout& layout, int max_rows)
      : network_(std::move(network)), mask_(layout.fields.sample_mask) {
    for (int part = 0; part < network_->parts(); ++part)
      inputs_.emplace_back(layout, max_rows, layout.spec.sample_size());
  }

  int parts() const override { return network_->parts(); }
  const float* features() const override { return network_->features(); }
  void set_sequences(int part, const Sequences& sequences) override { network_->set_sequences(part, sequences); }
  void copy_state_after(int row, float* state) const override { network_->copy_state_after(row, state); }
  int block_rows() const override { return network_->block_rows(); }
  void continue_gradient(int part) override { network_->continue_gradient(part); }

  void forward_part(int part, const float* parameters, const float* observations, int rows, float* heads,
                    float* values) override {
    const float* inputs = inputs_[static_cast<std::size_t>(part)].apply(parameters, observations, rows);
    network_->forward_part(part, parameters, inputs, rows, heads, values);
    if (part == 0) mask_heads(mask_, observations, rows, heads);
  }

  void backward_part(int part, const float* parameters, const float* d_heads, const float* d_values,
                     std::span<float> gradient) override {
    network_->backward_part(part, parameters, d_heads, d_values, gradient);
  }

 private:
  std::unique_ptr<DifferentiableNetwork> network_;
  TypedField<float> mask_;
  std::vector<ObservationNormaliser> inputs_;  // one for each part, since parts run concurrently
};

}  // namespace prl
