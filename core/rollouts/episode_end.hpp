// How an episode ended. The two causes are bits, not one flag: a value is bootstrapped after `truncated`, never after
// `terminated`. A time limit may set both in the same step, as Gymnasium's TimeLimit does.
#pragma once

#include <cstdint>
#include <cstring>

namespace prl {

inline constexpr std::uint8_t kTerminated = 1;
inline constexpr std::uint8_t kTruncated = 2;
// Of a step that was not taken: the environment had played its quota of episodes, or its worker left the round. Every later
// step is absent, too.
inline constexpr std::uint8_t kAbsent = 4;
// With kTerminated: a life was lost. Learners see an episode end, and the reported return goes on to the game's end.
inline constexpr std::uint8_t kGameGoesOn = 8;
// With both of those: a vector environment has spent the step on a reset. The recorder takes it out of the rollout.
inline constexpr std::uint8_t kResetStep = 16;

inline bool ends_the_game(std::uint8_t end) { return end != 0 && (end & kGameGoesOn) == 0; }

// How many of an environment's `steps` steps were taken.
inline int present_steps(const std::uint8_t* ends, int steps) {
  const void* first_absent = std::memchr(ends, kAbsent, static_cast<std::size_t>(steps));
  return first_absent == nullptr ? steps : static_cast<int>(static_cast<const std::uint8_t*>(first_absent) - ends);
}

}  // namespace prl
