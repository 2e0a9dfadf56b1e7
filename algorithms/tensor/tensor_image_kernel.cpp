// The ImageKernel of core/policies/image_kernel.hpp, implemented with LibTorch.
#include <torch/torch.h>

#include <utility>

#include "algorithms/tensor/network_device.hpp"
#include "algorithms/tensor/tensor_network.hpp"
#include "core/policies/image_kernel.hpp"

namespace prl {
namespace {

class TensorImageKernel final : public ImageKernel {
 public:
  explicit TensorImageKernel(NetworkLayout layout) : layout_(std::move(layout)), device_(layout_) {}

  void features(const float* parameters, const float* images, int rows, float* features) override {
    NetworkDevice::run([&] {
      const torch::NoGradGuard no_gradients;
      const TensorNetwork network(layout_, parameters);
      for (int row = 0; row < rows; ++row) {
        copy_out(network.inputs(images + area(row, layout_.spec.observation_size), 1),
                 features + area(row, layout_.stacks.front().front().inputs));
      }
    });
  }

  void forward(const float* parameters, bool unchanged, const float* images, int rows, float* heads,
               float* values) override {
    if (rows == 0) return;
    NetworkDevice::run([&] {
      const torch::NoGradGuard no_gradients;
      const TensorNetwork network(layout_, device_.load(parameters, unchanged), device_.device());
      const torch::Tensor inputs = network.inputs(images, rows);
      if (values == nullptr) return copy_out(CopyPurpose::kTrajectories, network.heads(inputs), heads);
      const TensorNetwork::Outputs outputs = network.forward(inputs);
      copy_out(CopyPurpose::kTrajectories, outputs.heads, heads);
      copy_out(CopyPurpose::kTrajectories, outputs.values, values);
    });
  }

 private:
  NetworkLayout layout_;
  NetworkDevice device_;
};

}  // namespace
}  // namespace prl

extern "C" prl::ImageKernel* prl_image_kernel(const prl::NetworkLayout& layout) {
  return new prl::TensorImageKernel(layout);
}
