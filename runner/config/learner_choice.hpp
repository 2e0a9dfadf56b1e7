// Which learner a run with a GPU gets, and why.
#pragma once

#include <string>
#include <string_view>

#include "runner/config/run_configuration.hpp"

namespace prl {

struct LearnerChoice {
  std::string_view name;  // as the record has it
  std::string reason;     // empty if the user has named the learner
};

// Why LibTorch cannot compute on a GPU here, with the versions that matter; empty if it can. It starts the driver.
std::string why_no_torch_gpu();

// Why LibTorch cannot learn from the kernels' memory in this run; empty if it can, given a device.
std::string why_not_resident(const RunConfiguration& configuration);

// Why the kernels cannot learn this run; empty if they can, given a device.
std::string why_not_in_kernels(const RunConfiguration& configuration);

// The learner of --collect gpu: "in-place", "kernels" or "processor". LibTorch must not have computed before the first
// call. Throws DeviceError if the user has asked for LibTorch and it has no GPU.
LearnerChoice learner_of_gpu_rollouts(const RunConfiguration& configuration);

// The learner of --device cuda. With "tensors" the loss and the optimiser are on the GPU too
// (algorithms/tensor/staged_learner.hpp). With "autograd" only the network is.
LearnerChoice learner_on_device(const RunConfiguration& configuration);

inline bool learns_on_tensors(const RunConfiguration& configuration) {
  return configuration.network.device != Device::kCpu && learner_on_device(configuration).name == "tensors";
}

}  // namespace prl
