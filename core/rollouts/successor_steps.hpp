// How steps are numbered by actors in the place of others that died: each start has 2^40 numbers of its own, so none draws a
// random number that one before it can have drawn, whatever happened to that one.
#pragma once

#include <cstdint>

namespace prl {

inline constexpr int kStepBits = 40;

// The first step of the `start`-th actor of the same environments, from 0.
constexpr std::uint64_t first_step_of_start(std::uint32_t start) { return std::uint64_t{start} << kStepBits; }

// How many steps the actor that takes `step` has taken before.
constexpr std::uint64_t steps_since_start(std::uint64_t step) { return step & ((std::uint64_t{1} << kStepBits) - 1); }

}  // namespace prl
