// A differentiable network behind an input layer that normalises observations (core/policies/observation_normaliser.hpp). The
// statistics have no gradient.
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
      : network_(std::move(network)) {
    for (int part = 0; part < network_->parts(); ++part) inputs_.emplace_back(layout, max_rows);
  }

  int parts() const override { return network_->parts(); }
  const float* features() const override { return network_->features(); }

  void forward_part(int part, const float* parameters, const float* observations, int rows, float* heads,
                    float* values) override {
    const float* inputs = inputs_[static_cast<std::size_t>(part)].apply(parameters, observations, rows);
    network_->forward_part(part, parameters, inputs, rows, heads, values);
  }

  void backward_part(int part, const float* parameters, const float* d_heads, const float* d_values,
                     std::span<float> gradient) override {
    network_->backward_part(part, parameters, d_heads, d_values, gradient);
  }

 private:
  std::unique_ptr<DifferentiableNetwork> network_;
  std::vector<ObservationNormaliser> inputs_;  // one a part, since parts run at the same time
};

}  // namespace prl
