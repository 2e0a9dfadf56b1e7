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

// Why the GPU's learner cannot learn from the kernels' memory in this run; empty if it can, given a device.
std::string why_not_resident(const RunConfiguration& configuration);

// Why PPO's kernel cannot give that learner its gradient; empty if it can.
std::string why_not_in_kernels(const RunConfiguration& configuration);

// The learner of --collect gpu: "processor", or the GPU's with the gradient of "libtorch" or of "kernels". LibTorch must
// not have computed before the first call. Throws DeviceError if the run needs the GPU's learner and LibTorch has no GPU.
LearnerChoice learner_of_gpu_rollouts(const RunConfiguration& configuration);

// The learner of --device cuda. With "tensors" the loss and the optimiser are on the GPU too
// (algorithms/tensor/gpu_learner.hpp). With "autograd" only the network is.
LearnerChoice learner_on_device(const RunConfiguration& configuration);

// Whether the run has the learner of algorithms/tensor/gpu_learner.hpp.
bool has_gpu_learner(const RunConfiguration& configuration);

}  // namespace prl
