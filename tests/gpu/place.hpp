// Where the tests of this folder run: on the GPU if this machine and build have one, and otherwise on the CPU in its
// place. Each answer is printed once, since a pass on the CPU says nothing of a GPU.
//
// The tag [small] has a small case of each kernel, for compute-sanitizer.
#pragma once

#include <iostream>
#include <string>
#include <string_view>

#include "device/platform/cuda_device.hpp"
#include "runner/config/learner_choice.hpp"

namespace prl::test {

inline void print_place(std::string_view subject, const std::string& why_no_gpu) {
  std::cout << subject << (why_no_gpu.empty() ? ": on the GPU" : ": on the CPU, since " + why_no_gpu) << '\n';
}

inline bool kernels_have_gpu() {
  static const bool found = [] {
    const CudaDeviceAnswer answer = find_cuda_device();
    print_place("prl's kernels", answer.reason);
    return answer.device.has_value();
  }();
  return found;
}

inline bool torch_has_device() {
  static const bool found = [] {
    const std::string obstacle = why_no_torch_gpu();
    print_place("LibTorch", obstacle);
    return obstacle.empty();
  }();
  return found;
}

}  // namespace prl::test
