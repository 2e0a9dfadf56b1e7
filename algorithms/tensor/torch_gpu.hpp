// What the runner may know of LibTorch on the GPU, without LibTorch's headers.
#pragma once

#include <cstddef>
#include <string>

namespace prl {

struct TorchGpu {
  std::string reason;          // why LibTorch cannot compute on a GPU; empty if it can
  int cuda_version = 0;        // that LibTorch was built for, like 13000; 0 if its CUDA library is not loaded
  bool tf32 = false;           // whether products or convolutions may round their operands to TF32
  bool deterministic = false;  // whether cuDNN is held to its deterministic algorithms
  std::size_t peak_bytes = 0;  // that LibTorch's allocator has reserved; 0 before its first tensor, or before torch 2.9
  long graph_replays = 0;      // of CUDA graphs so far
  long graph_fallbacks = 0;    // graphs that failed, and whose work is launched eagerly
};

// The first call loads LibTorch and starts the driver, so it must come before LibTorch computes and after any fork.
// A library that cannot be loaded is a reason, and no exception.
TorchGpu ask_torch_for_gpu();

}  // namespace prl
