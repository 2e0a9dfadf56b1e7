// Checks of the learners of --device cuda against the CPU's.
#pragma once

#include "benchmarks/gpu/place.hpp"
#include "benchmarks/gpu/report.hpp"

namespace prl::gpu {

// Adds check/ALGORITHM_learner_64x64 for every algorithm with a network. Both learners get the same round of
// random numbers, and must change the same parameters alike, to within a hundredth of the change.
void check_learners(const Place& place, Report& report);

}  // namespace prl::gpu
