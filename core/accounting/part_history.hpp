// A thread's seconds in each part, with enough of their history to tell afterwards what they were at any moment.
//
// Only worker 0 knows when the timed window begins and ends, and telling the others would take messages. Each thread
// therefore keeps its totals after some of its stretches of time, and the window is cut out at the end of the run. When the
// entries run out, they are thinned to a wider spacing. A stretch that is longer than the spacing always has an entry, so a
// long start-up or evaluation costs no accuracy. Between two entries the totals are interpolated.
#pragma once

#include <array>
#include <cstddef>

#include "core/accounting/time_part.hpp"

namespace prl {

class PartHistory {
 public:
  explicit PartHistory(double start) : since_(start), next_entry_at_(start), start_(start) {}

  // The end of the last stretch.
  double since() const { return since_; }
  double total(TimePart part) const { return totals_[part]; }

  // Adds the stretch from since() to `until`.
  void spend(TimePart part, double until) {
    totals_[part] += until - since_;
    if (until >= next_entry_at_) add_entry(part, until);
    since_ = until;
  }

  // The seconds in each part between two moments. The time after since() counts as `current`.
  PartSeconds between(double begin, double end, TimePart current) const;

 private:
  static constexpr std::size_t kEntries = 1024;
  static constexpr double kFirstSpacingSeconds = 20e-6;

  // An entry has no initialisers, so that the pages of unused entries stay untouched.
  struct Entry {
    double begin;
    double end;
    TimePart part;
    std::array<double, kTimeParts> totals;  // at `end`
  };

  void add_entry(TimePart part, double until);
  void thin_entries();
  PartSeconds totals_at(double moment, TimePart current) const;

  double since_;
  double next_entry_at_;
  PartSeconds totals_;
  double start_;
  double spacing_seconds_ = kFirstSpacingSeconds;
  std::size_t used_ = 0;
  std::array<Entry, kEntries> entries_;
};

}  // namespace prl
