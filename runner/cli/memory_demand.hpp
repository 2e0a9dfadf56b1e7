// Finds the option that is responsible for most of a run's memory.
#pragma once

#include "runner/config/run_configuration.hpp"
#include "runner/config/tabular_configuration.hpp"

namespace prl {

// Makes a later out-of-memory error of this thread name that option. Throws UsageError at once if the option's
// demand alone exceeds the machine's memory, since the kernel might grant it in parts and kill the run as they fill.
void expect_memory(const RunConfiguration& configuration);
void expect_memory(const TabularConfiguration& configuration);

}  // namespace prl
