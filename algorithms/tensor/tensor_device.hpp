// The GPU as LibTorch has it, and the copies to and from it. It is the first one that the process sees.
#pragma once

#include <torch/torch.h>

#include "algorithms/tensor/torch_gpu.hpp"
#include "core/accounting/device_copies.hpp"

namespace prl {

// The first call loads the CUDA library and chooses the arithmetic.
TorchGpu describe_torch_gpu();

// Throws std::runtime_error if LibTorch cannot compute on a GPU.
torch::Device torch_gpu_device();

void set_copy_listener(CopyListener listener);
void count_copy(CopyPurpose purpose, std::size_t bytes, double seconds);

// Copies `from` into `to` on the current stream, and waits for that. The listener hears of it if exactly one of them
// is on the GPU.
void counted_copy(CopyPurpose purpose, const torch::Tensor& from, const torch::Tensor& to);

// Returns `tensor` itself if it is on `device`, and otherwise a counted copy.
torch::Tensor moved_to(CopyPurpose purpose, const torch::Tensor& tensor, torch::Device device);

}  // namespace prl
