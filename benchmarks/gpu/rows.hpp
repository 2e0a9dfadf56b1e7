// The checks and timings of gpu_kernels and gpu_learning, by the file that has them.
#pragma once

#include "benchmarks/gpu/place.hpp"
#include "benchmarks/gpu/report.hpp"
#include "benchmarks/gpu/timed_rows.hpp"
#include "device/learning/ppo_training_run.hpp"

namespace prl::gpu {

// cpu_rows.cpp
// Times the rollouts of timed_rows.hpp with the CPU collector, as the baselines for the GPU.
//
//   cpu/rollout_64x64|rollout_256x256/ENV/environments:N             on one core
//   cpu_all_cores/rollout_64x64|rollout_256x256/ENV/environments:N   with a thread for each CPU that the process may use

// The hardware threads that this process may run on.
int usable_cpus();

void time_cpu_rollouts(const Place& place, Report& report);

// learner_rows.cpp
// Adds check/ALGORITHM_learner_64x64 for every algorithm with a network. Both learners get the same round of
// random numbers, and must change the same parameters alike, to within a hundredth of the change.
void check_learners(const Place& place, Report& report);

// policy_place_rows.cpp
// check/policy_outside/SIZE/ENV: a segment as one launch has the bits of one with three launches a step
// (device/rollouts/stepwise_rollout.hpp).
void compare_policy_places(const Place& place, Report& report);

// refusal_rows.cpp
// What rollouts cannot have must end in one line, not in a crash.
// check/refusal/width, and on a device check/refusal/environments: more of them than fit into its memory.
void check_refusals(const Place& place, Report& report);

// table_rows.cpp
// Checks and timings of the kernels that train a Q table (device/learning/table_steps.hpp).

// Compares each kernel's single steps with the host's bits, and its concurrent steps with the exact action values.
void check_table_training(const Place& place, Report& report);

// Adds a timed row for each kernel, on a random MDP with that many states.
void add_table_training(const Place& place, int states, std::vector<TimedRow>& rows);

// training_rows.cpp
// Rows of gpu_kernels: PPO with the whole loop on the device, networks of 64x64.

PpoTrainingSetting training_setting(std::string_view environment, int environments, int steps, int minibatch,
                                    int epochs);
std::unique_ptr<PpoTrainingRun> training(const Place& place, const PpoTrainingSetting& setting,
                                         const NetworkLayout& layout, const std::vector<float>& parameters);

// Two rounds end in the parameters of the same kernels on the processor, but for the order of sums.
void check_training(const Place& place, Report& report);

// Seconds until the policy is solved.
void time_training(const Place& place, Report& report);

// transfer_rows.cpp
// check/transfer/…: the bytes that come back from the device are those that went there.
void check_transfers(const Place& place, Report& report);

// wide_rollout_rows.cpp
// check/rollout_256x256/ENV: two segments on tensor cores against the processor's policy in single precision
// (benchmarks/gpu/kernels/rollout_replay.hpp).
void check_wide_rollouts(const Place& place, Report& report);

}  // namespace prl::gpu
