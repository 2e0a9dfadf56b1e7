// Which option is responsible for most of a run's memory.
#pragma once

#include "runner/config/run_configuration.hpp"
#include "runner/tabular/tabular_configuration.hpp"

namespace prl {

// Makes a later "memory ran out" of this thread name that option. Throws std::bad_alloc at once if it alone exceeds the
// machine's memory: the kernel might grant it in parts, and kill the run when they are filled.
void expect_memory(const RunConfiguration& configuration);
void expect_memory(const TabularConfiguration& configuration);

}  // namespace prl
