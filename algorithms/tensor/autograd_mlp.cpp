// The MlpPasses of algorithms/networks/mlp_passes.hpp on a GPU. Each pass copies its arguments there and its result back.
#include <torch/torch.h>

#include <cstdint>
#include <memory>

#include "algorithms/networks/mlp_passes.hpp"
#include "algorithms/tensor/network_device.hpp"
#include "algorithms/tensor/tensor_mlp.hpp"

namespace prl {
namespace {

class AutogradMlp final : public MlpPasses {
 public:
  AutogradMlp(const NetworkLayout& layout, const MlpLayout& mlp)
      : device_(NetworkDevice(layout).device()),
        parameters_(torch::zeros({static_cast<std::int64_t>(mlp.head.bias_offset) + mlp.head.outputs},
                                 torch::dtype(torch::kFloat32).device(device_))),
        gradient_(torch::zeros_like(parameters_)),
        direction_(torch::zeros_like(parameters_)),
        mlp_(mlp, layout.spec.activation, parameters_, gradient_),
        mlp_of_direction_(mlp, layout.spec.activation, direction_) {}

  const float* forward(const float* parameters, const float* inputs, int rows) override {
    NetworkDevice::run([&] {
      counted_copy(CopyPurpose::kWeights, view_of(parameters, parameters_.sizes()), parameters_);
      const int width = mlp_.layers().front().place.inputs;
      inputs_ = moved_to(CopyPurpose::kTrajectories, view_of(inputs, {rows, width}), device_);
      outputs_ = mlp_.forward(inputs_);
      host_outputs_ = moved_to(CopyPurpose::kTrajectories, outputs_.detach(), torch::kCPU);
    });
    return host_outputs_.const_data_ptr<float>();
  }

  const float* features() const override { return nullptr; }

  void backward(const float* /*parameters*/, const float* d_outputs, std::span<float> gradient) override {
    NetworkDevice::run([&] {
      gradient_.zero_();
      const torch::Tensor derivatives =
          moved_to(CopyPurpose::kGradients, view_of(d_outputs, outputs_.sizes()), device_);
      outputs_.backward(derivatives, /*retain_graph=*/true);
      copy_gradients(mlp_.layers(), gradient.data());
    });
  }

  void tangent(const float* /*parameters*/, const float* direction, float* change) override {
    NetworkDevice::run([&] {
      counted_copy(CopyPurpose::kGradients, view_of(direction, direction_.sizes()), direction_);
      copy_out(CopyPurpose::kGradients, mlp_.tangent(inputs_, mlp_of_direction_), change);
    });
  }

 private:
  torch::Device device_;
  // These three are laid out like the network's parameters, up to the end of this MLP's head.
  torch::Tensor parameters_;
  torch::Tensor gradient_;
  torch::Tensor direction_;
  TensorMlp mlp_;
  TensorMlp mlp_of_direction_;
  torch::Tensor inputs_;
  torch::Tensor outputs_;
  torch::Tensor host_outputs_;
};

}  // namespace

std::unique_ptr<MlpPasses> make_autograd_mlp(const NetworkLayout& layout, const MlpLayout& mlp) {
  std::unique_ptr<MlpPasses> passes;
  NetworkDevice::run([&] { passes = std::make_unique<AutogradMlp>(layout, mlp); });
  return passes;
}

}  // namespace prl
