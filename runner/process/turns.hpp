// The side of a training that takes turns with other runs, as a warm program of python/prl/measuring/warm.py.
//
// PRL_TURNS names a folder with the pipes `jobs` and `answers`, and PRL_TURN_ROUNDS gives the counted rounds of a turn.
// At each pause the leader writes a line to `answers`, and waits for one from `jobs`. The parent stops all processes of
// the run meanwhile. Without both variables a run never pauses.
//
// Pausing and resuming take a millisecond or two, which a run without turns would not pay. The leader therefore writes
// when it last paused and resumed to the folder's file `moments`, as two doubles of the monotonic clock.
#pragma once

#include <cstdint>

namespace prl {

// The counted rounds of one turn, or 0 if the run takes no turns. Throws std::invalid_argument for a bad value.
long rounds_of_a_turn();

// Whether the run pauses before this round, which counts from 0. The warm-up is part of the first turn.
bool turn_begins_at(long round, long warmup_rounds);

// Lets the kernel kill a run that takes turns when its parent ends, which a stopped process cannot notice by itself.
void end_with_giver_of_turns();

enum class Rounds : std::uint8_t { kRemain, kFinished };

// Reports the pause, and returns at the next turn or when the run is to stop. Throws std::system_error without pipes.
void await_turn(Rounds rounds);

// A benchmark program pauses in the same way before each repetition, and needs only PRL_TURNS.
void await_turn_of_benchmark(Rounds rounds);

}  // namespace prl
