// Rows of gpu_kernels: PPO with the whole loop on the device, networks of 64x64.
#pragma once

#include "benchmarks/gpu/place.hpp"
#include "benchmarks/gpu/report.hpp"
#include "device/learning/ppo_training_run.hpp"

namespace prl::gpu {

PpoTrainingSetting training_setting(std::string_view environment, int environments, int steps, int minibatch,
                                    int epochs);
std::unique_ptr<PpoTrainingRun> training(const Place& place, const PpoTrainingSetting& setting,
                                         const NetworkLayout& layout, const std::vector<float>& parameters);

// Two rounds end in the parameters of the same kernels on the processor, but for the order of sums.
void check_training(const Place& place, Report& report);

// Seconds until the policy is solved.
void time_training(const Place& place, Report& report);

}  // namespace prl::gpu
