// The GPUs that NVIDIA's driver shows to this process. Asking needs neither kernels in the build nor LibTorch.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace prl {

struct VisibleGpu {
  std::string name;
  std::string capability;  // e.g. "9.0"
  std::size_t memory_bytes = 0;
};

struct CudaDriver {
  std::string version;  // the newest CUDA version that the driver supports, e.g. "13.0"; empty without a driver
  std::vector<VisibleGpu> gpus;  // in CUDA's order
  std::string reason;            // why there is no GPU; empty if there is one
  bool has_failed = false;       // whether the reason is a fault of the driver, so that there may well be a GPU
};

// Starts the driver, so a process that forks later must not call it.
CudaDriver ask_cuda_driver();

// CUDA writes version 12.8 as 12080.
inline std::string cuda_version_name(int version) {
  return std::to_string(version / 1000) + "." + std::to_string(version % 1000 / 10);
}

}  // namespace prl
