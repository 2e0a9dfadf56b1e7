// Where the time of a run's threads went: the record's `accounting`, which docs/run-record.md describes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "runner/loop/loss_split.hpp"
#include "runner/loop/trainer.hpp"

namespace prl {

// What worker 0 knows of the timed window: the counted rounds that this process has run, without those of a checkpoint.
struct TimedWindow {
  double seconds = 0.0;
  long rounds = 0;
  long environment_steps = 0;
  CollectSeconds collect;
  std::uint64_t thread_gradient_bytes = 0;
  bool worker_died = false;  // its account ends at its death
  bool after_warm_up = false;
  std::vector<long> worker_steps = {};

  // Makes the calling thread the leader, and begins the timed span (core/accounting/run_accounts.hpp).
  static TimedWindow open();
  // Call one of these right after each whole round. They move the span's ends.
  void skip_warm_up_round(const RoundOutcome& outcome);
  void add_round(const RoundOutcome& outcome, const Trainer& runner);
};

struct Accounting {
  TimedWindow window;
  int ideal_speedup = 1;
  TimeShares shares;
  std::vector<ThreadTimes> threads;  // the leader first, then by rank and process; processes are numbered from 0
  std::vector<double> cpu_seconds;   // of each thread, busiest first; empty with MPI
  std::vector<std::string> merged;
  std::optional<StepCounts> counts;  // of all actors; none where their steps are not seen
};

}  // namespace prl
