// A user's module (core/policies/network_module.hpp) as a learner's network. It is one graph, with policy and value.
#pragma once

#include <memory>

#include "algorithms/networks/differentiable_network.hpp"
#include "core/policies/network_module.hpp"

namespace prl {

class ModuleNetwork final : public DifferentiableNetwork {
 public:
  explicit ModuleNetwork(const NetworkSpec& spec)
      : module_(spec.module),
        passes_(spec.device == Device::kCuda ? module_->make_gpu_passes() : module_->make_passes()) {}

  int parts() const override { return 1; }

  void forward_part(int /*part*/, const float* parameters, const float* observations, int rows, float* heads,
                    float* values) override {
    passes_->forward({parameters, observations, rows, heads, values});
  }

  void backward_part(int /*part*/, const float* /*parameters*/, const float* d_heads, const float* d_values,
                     std::span<float> gradient) override {
    passes_->backward(d_heads, d_values, gradient.data());
  }

 private:
  std::shared_ptr<const NetworkModule> module_;
  std::unique_ptr<ModulePasses> passes_;
};

}  // namespace prl
