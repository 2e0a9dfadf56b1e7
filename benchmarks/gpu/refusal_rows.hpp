// What rollouts cannot have must end in one line, not in a crash.
#pragma once

#include "benchmarks/gpu/place.hpp"
#include "benchmarks/gpu/report.hpp"

namespace prl::gpu {

// check/refusal/width, and on a device check/refusal/environments: more of them than fit into its memory.
void check_refusals(const Place& place, Report& report);

}  // namespace prl::gpu
