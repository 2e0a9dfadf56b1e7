// Wraps a network so that its input rows are one agent's samples (NetworkSpec::sample_size()).
//
// The policy sees the agent's own observation and has its logits masked. A centralised critic sees all observations, each
// normalised by the same statistics.
#pragma once

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "algorithms/networks/differentiable_network.hpp"
#include "core/policies/observation_normaliser.hpp"

namespace prl {

class AgentNetwork final : public DifferentiableNetwork {
 public:
  AgentNetwork(std::unique_ptr<DifferentiableNetwork> network, const NetworkLayout& layout, int max_rows)
      : network_(std::move(network)), spec_(layout.spec), mask_(layout.fields.sample_mask) {
    for (const std::vector<DenseLayer>& stack : layout.stacks) {
      const int width = stack.front().inputs;
      inputs_.push_back({width, AlignedBuffer<float>(area(max_rows, width)),
                         ObservationNormaliser(layout, max_rows * (width / spec_.observation_size))});
    }
  }

  int parts() const override { return network_->parts(); }

  void forward_part(int part, const float* parameters, const float* observations, int rows, float* heads,
                    float* values) override {
    // A network of one part takes the critic's inputs, which begin with the policy's.
    Inputs& own = parts() == 1 ? inputs_.back() : inputs_[static_cast<std::size_t>(part)];
    for (int r = 0; r < rows; ++r)
      std::copy_n(observations + area(r, spec_.sample_size()), own.width, own.rows.data() + area(r, own.width));
    const float* inputs =
        own.normaliser.apply(parameters, own.rows.data(), rows * (own.width / spec_.observation_size));
    network_->forward_part(part, parameters, inputs, rows, heads, values);
    if (part == 0) mask_heads(mask_, observations, rows, heads);
  }

  void backward_part(int part, const float* parameters, const float* d_heads, const float* d_values,
                     std::span<float> gradient) override {
    network_->backward_part(part, parameters, d_heads, d_values, gradient);
  }

 private:
  struct Inputs {
    int width;
    AlignedBuffer<float> rows;
    ObservationNormaliser normaliser;
  };

  std::unique_ptr<DifferentiableNetwork> network_;
  NetworkSpec spec_;
  TypedField<float> mask_;
  std::vector<Inputs> inputs_;  // one for each part of the network
};

}  // namespace prl
