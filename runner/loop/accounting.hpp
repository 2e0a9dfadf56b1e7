// Where the time of a run's threads went: the record's `accounting`, which docs/run-record.md describes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "runner/loop/timed_window.hpp"

namespace prl {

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
