// Checks and timings of the kernels that train a Q table (device/learning/table_steps.hpp).
#pragma once

#include "benchmarks/gpu/report.hpp"
#include "benchmarks/gpu/timed_rows.hpp"

namespace prl::gpu {

// Compares each kernel's single steps with the host's bits, and its concurrent steps with the exact action values.
void check_table_training(const Place& place, Report& report);

// Adds a timed row for each kernel, on a random MDP with that many states.
void add_table_training(const Place& place, int states, std::vector<TimedRow>& rows);

}  // namespace prl::gpu
