// Ctrl-C and termination: a flag that long loops look at, so that a run ends cleanly and keeps what was measured.
#pragma once

#include <atomic>

namespace prl {

// Set by a stop signal (parallel/transport/stop_signals.hpp) once handle_interrupts() was called. A second SIGINT
// ends the process at once.
std::atomic<bool>& stop_requested();

void handle_interrupts();

// Sets `shared`, which other workers look at, if a stop is requested: worker 0 calls it where it waits for them.
inline void pass_on_stop(std::atomic<bool>& shared) {
  if (stop_requested().load()) shared.store(true);
}

// From now on a child process that fails or is killed sets the flag, too: worker 0 leaves its own part of a round, which may
// last minutes, and finds out who is missing.
void stop_when_a_child_fails();
void heed_children_no_more();
// Whether such a child has set the flag, and no signal from outside before it.
bool stopped_by_a_child();

}  // namespace prl
