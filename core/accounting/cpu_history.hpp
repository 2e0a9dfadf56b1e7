// A thread's CPU time, with enough of its history to cut out the timed window afterwards, as part_history.hpp does for
// wall-clock time. CPU time leaves out sleeping and waiting for a core, and it includes spinning.
//
// Reading a thread's CPU clock takes a system call, so readings keep a distance, and the time between two is
// interpolated. When the entries run out, they are thinned to a wider spacing. Both ends of a longer stretch stay.
#pragma once

#include <array>
#include <cstddef>
#include <vector>

#include "core/accounting/run_accounts.hpp"

namespace prl {

// Only the thread whose time it holds may construct or change it.
class CpuHistory {
 public:
  explicit CpuHistory(double moment);

  void read_if_due(double moment) {
    if (moment >= next_reading_at_) read(moment);
  }
  void read(double moment);
  // Leaves out the CPU time since the last reading.
  void skip_to(double moment);

  double seconds_in(TimeSpan span) const { return seconds_at(span.end) - seconds_at(span.begin); }

 private:
  static constexpr std::size_t kEntries = 1024;
  static constexpr double kFirstSpacingSeconds = 250e-6;

  // An entry has no initialisers, so that the pages of unused entries stay untouched.
  struct Entry {
    double moment;
    double seconds;
  };

  void add_entry(double moment);
  void thin_entries();
  double seconds_at(double moment) const;

  double last_reading_;
  double seconds_ = 0.0;
  double next_reading_at_ = 0.0;
  double spacing_seconds_ = kFirstSpacingSeconds;
  std::size_t used_ = 0;
  std::array<Entry, kEntries> entries_;
};

// The CPU seconds of each thread of this process and its children, busiest first. Call it only where read_accounts() has
// returned the threads. time_account.cpp implements it, since the accounts lie there.
std::vector<double> read_cpu_seconds(TimeSpan span);

}  // namespace prl
