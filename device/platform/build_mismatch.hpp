// What a user is told whose GPU or driver cannot run the kernels as they were built.
#pragma once

#include <algorithm>
#include <string>

#include "device/platform/cuda_device.hpp"

namespace prl {

inline std::string option_for_machine_code(const CudaDevice& device) {
  std::string digits = device.capability;
  digits.erase(std::remove(digits.begin(), digits.end(), '.'), digits.end());
  return "-DPRL_CUDA_ARCHITECTURES=" + digits;
}

// A driver runs the machine code of any toolkit of its major version, but compiles only the PTX of toolkits up to its own.
inline std::string why_ptx_is_refused(const CudaDevice& device, const std::string& toolkit) {
  return "no CUDA device: the driver supports CUDA " + device.driver + " and cannot compile the PTX of CUDA " +
         toolkit + ": build machine code with " + option_for_machine_code(device) + ", or install a newer driver";
}

inline std::string why_no_code_fits(const CudaDevice& device, const std::string& targets) {
  return "no CUDA device: " + device.name + " has compute capability " + device.capability +
         ", the kernels were built for " + targets + ": build with " + option_for_machine_code(device);
}

}  // namespace prl
