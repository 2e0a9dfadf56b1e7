// Valgrind emulates each fused multiply-add, so the presets' whole updates would take it minutes.
#pragma once

#include <vector>

#include "benchmarks/steady/steady_loop.hpp"

namespace prl {

// The loops of learning_loops(), with fewer and smaller updates.
std::vector<SteadyLoop> brief_learning_loops();

}  // namespace prl
