// The time accounts (time_account.hpp) of a run's threads, in memory that forked workers share with their parent.
//
// Only its own thread writes an account, and the accounts are read after the workers have ended, so they need no locks.
// time_account.cpp implements this header too, since both work on the same memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/accounting/step_times.hpp"
#include "core/accounting/time_part.hpp"

namespace prl {

// An actor's steps after the warm-up. One step advances all of the actor's environments.
struct StepCounts {
  std::int64_t steps = 0;
  std::int64_t resets = 0;
  bool timed_resets = false;  // whether the simulator's own resets are told from its steps
  StepTimes times;            // without resets
};

// What one thread did in a span of time. It crosses between MPI ranks as bytes.
struct ThreadTimes {
  int rank = 0;
  int process = 0;
  std::uint8_t roles = 0;
  PartSeconds seconds;  // those of kRollout are divided between kEnvironments and kInference
  StepCounts counts;

  bool has(ThreadRole role) const { return (roles & static_cast<std::uint8_t>(role)) != 0; }
};

// Moments of account_seconds().
struct TimeSpan {
  double begin = 0.0;
  double end = 0.0;
};

// Begins accounts for up to `threads` threads, and drops those of an earlier run. Call it before any worker starts.
// `warm_up` says that steps count only from the first one that pays its step cost. Without memory there are no accounts.
void start_accounts(std::size_t threads, bool warm_up);
bool accounts_started();

// The clock of the accounts. Forked workers share it, and other processes have an origin of their own.
double account_seconds();

// The timed span runs from the first counted round to the end of the latest one. Only the leader sets and reads it.
void set_timed_span(TimeSpan span);
TimeSpan timed_span();

// The threads of this process and its children, in the order in which they took a role. Call it after the workers have
// ended. Returns nothing if a thread could not get an account.
std::optional<std::vector<ThreadTimes>> read_accounts(TimeSpan span);

}  // namespace prl
