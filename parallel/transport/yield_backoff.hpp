// Decides when a spinning thread may yield its core.
//
// A yield returns within microseconds if the core is free, or if the other thread soon waits too. But a busy program
// keeps the core for a whole time slice, and workers meet thousands of times in a second. So a slow yield is followed by
// a pause without yields. The pause grows while slow yields recur, so that a single disturbance changes little, and a
// lasting neighbour gets only a few extra slices in a second.
#pragma once

#include <algorithm>
#include <utility>

namespace prl {

class YieldBackoff {
 public:
  bool allows_yield(double now) const { return now >= paused_until_; }

  void add_yield(double begin, double end) {
    if (end - begin < kHandOverSeconds) return;
    if (end - begin < kSlowYieldSeconds) {
      ++quick_hand_overs_;
      return;
    }
    // Another training mostly gives the core back soon, which is worth an occasional slow yield.
    if (std::exchange(quick_hand_overs_, 0) >= kHandOversPerSlowYield) return;
    const bool recurs = begin - paused_until_ < std::max(pause_seconds_, kRecurrenceSeconds);
    pause_seconds_ = recurs ? std::min(4.0 * pause_seconds_, kLongestPauseSeconds) : kFirstPauseSeconds;
    paused_until_ = end + pause_seconds_;
  }

 private:
  static constexpr double kHandOverSeconds = 10e-6;    // A shorter yield has found no other thread.
  static constexpr double kSlowYieldSeconds = 500e-6;  // Linux's time slices last at least 700 us.
  static constexpr long kHandOversPerSlowYield = 16;
  static constexpr double kRecurrenceSeconds = 0.02;
  static constexpr double kFirstPauseSeconds = 0.004;
  static constexpr double kLongestPauseSeconds = 0.5;

  long quick_hand_overs_ = 0;
  double pause_seconds_ = kFirstPauseSeconds;
  double paused_until_ = 0.0;
};

}  // namespace prl
