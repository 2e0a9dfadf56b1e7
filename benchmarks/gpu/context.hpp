// The context of the documents of gpu_kernels and gpu_learning: the device, the compilers and the CPUs.
#pragma once

#include <cstdio>
#include <string>

#include "benchmarks/gpu/rows.hpp"
#include "device/platform/cuda_device.hpp"

namespace prl::gpu {

inline constexpr const char* kHostFields = R"("device": "the processor in the device's place")";

inline std::string device_fields(const std::string& name, const std::string& driver, const std::string& capability) {
  return R"("device": ")" + name + R"(", "driver": ")" + driver + R"(", "capability": ")" + capability + '"';
}

// Returns the context as JSON, and writes it to the standard error, where experiments/gpu.sh expects it before any row.
inline std::string announce_context(const std::string& fields) {
  std::string context = "{" + fields + R"(, "cuda": ")" + std::string(cuda_toolkit_version());
  context += R"(", "compiler": ")" __VERSION__ R"(", "num_cpus": )" + std::to_string(usable_cpus()) + "}";
  std::fprintf(stderr, "{\"context\": %s}\n", context.c_str());
  return context;
}

}  // namespace prl::gpu
