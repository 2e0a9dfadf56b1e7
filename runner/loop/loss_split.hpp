// Splits the time of P threads, P x window, into work and four losses, after the POP metrics (co-design.pop-coe.eu/metrics).
//
// Work and transfers are measured. The rest is idle time, which is explained by what the idle threads were waiting for.
// Where threads collect and learn in turn, a kind of work that H threads share lasts as long as its slowest share:
//
//   uneven += sum over the H threads of (slowest - own)
//   serial += (P - H) slowest
//
// Collecting is compared round by round, so that heavy tails show although the totals are equal. Gradients and optimiser
// steps are compared by their totals, so that the jitter of single updates counts as synchronisation. Where threads work
// side by side, each waits for the busiest one, which is uneven.
#pragma once

#include <span>

#include "core/accounting/run_accounts.hpp"

namespace prl {

// How a parallel mode divides its work between threads.
struct WorkDivision {
  int ideal_speedup = 1;  // P
  int actors = 1;         // threads that collect
  int threads_per_worker = 1;
  bool side_by_side = false;       // pipelined or asynchronous
  bool actors_in_step = true;      // every round waits for the rollouts of all actors
  bool central_inference = false;  // worker 0 chooses all actions, and every step waits for all actors
  bool across_hosts = false;
};

// Sums over the rounds of the window.
struct CollectSeconds {
  double of_slowest_worker = 0.0;
  double of_mean_worker = 0.0;

  void add_round(std::span<const double> worker_seconds);
};

// The first five add up to 1.
struct TimeShares {
  double work = 0.0;
  double transfer = 0.0;
  double serial = 0.0;
  double uneven = 0.0;
  double synchronisation = 0.0;
  double hand_over = 0.0;  // the part of `transfer` that goes to a module's interpreter
};

// Removes what a thread did between the window's rounds, so that its parts add up to the window. The leader spends that
// time on bookkeeping, and the others wait. Where a thread has worked through it, all its parts shrink alike.
void fit_to_window(ThreadTimes& thread, double window_seconds);

// `threads` are fitted to the window, which is above 0. Progress threads are left out.
TimeShares split_losses(std::span<const ThreadTimes> threads, const WorkDivision& division,
                        const CollectSeconds& collect, double window_seconds);

}  // namespace prl
