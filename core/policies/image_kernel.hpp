// Inference on a GPU, with or without convolutions. LibTorch does it, in algorithms/tensor/tensor_image_kernel.cpp, and allocates.
#pragma once

#include <memory>

#include "core/policies/network_layout.hpp"
#include "core/process/torch_symbol.hpp"

namespace prl {

// `images` are [rows][observation_size], as core/rollouts/observation_fields.hpp says, without a mask.
class ImageKernel {
 public:
  virtual ~ImageKernel() = default;

  // Writes each image's last activations and then the observation's vector, on the CPU. LibTorch chooses its algorithm
  // by the batch size, so it is given one image at a time, and a row's result does not depend on the others.
  virtual void features(const float* parameters, const float* images, int rows, float* features) = 0;

  // Runs the whole network on the whole batch, on the layout's device. `heads` or `values` may be null. With
  // `unchanged`, the device's copy of the last call's parameters is used.
  virtual void forward(const float* parameters, bool unchanged, const float* images, int rows, float* heads,
                       float* values) = 0;
};

// Throws std::runtime_error without LibTorch.
inline std::unique_ptr<ImageKernel> make_image_kernel(const NetworkLayout& layout) {
  using Make = ImageKernel* (*)(const NetworkLayout&);
  return std::unique_ptr<ImageKernel>(reinterpret_cast<Make>(torch_symbol("prl_image_kernel"))(layout));
}

}  // namespace prl
