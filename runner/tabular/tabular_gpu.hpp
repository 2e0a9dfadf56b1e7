// Runs in which the threads of a GPU update one table (device/learning/table_steps.hpp).
#pragma once

#include "runner/tabular/tabular_parts.hpp"

namespace prl {

// Serves every kind of experience. It copies the table to the storage for each evaluation, and writes its own
// checkpoints. Throws DeviceError.
void run_table_on_gpu(const TabularParts& parts);

}  // namespace prl
