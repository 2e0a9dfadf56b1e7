// Which of its host's GPUs a process takes.
//
// The process hides all others through CUDA_VISIBLE_DEVICES before the driver starts. CUDA's current device belongs to a
// thread, but in this way every thread, the kernels, LibTorch and child processes all have the chosen GPU as device 0.
#pragma once

#include <string>

#include "runner/config/run_configuration.hpp"

namespace prl {

// Takes the GPU that cuda:N names, or else that of the local rank, and checks that the run can use it. It notes the GPU's
// number and any warning in `configuration`. Call it before MPI, threads or workers start. Throws DeviceError, or
// UsageError for a number that no GPU has. It does nothing in a process that needs no GPU.
void take_gpu(RunConfiguration& configuration);

// False in the ranks and spawned jobs that only act or serve parameters.
bool learns_in_this_rank(const RunConfiguration& configuration);

// The NAME=VALUE by which a tuning trial learns its place among the trials of its host.
std::string variable_of_trial(int worker, int workers);

}  // namespace prl
