// A clock for timing single messages and steps. The monotonic clock lets the processor finish all that it has begun before
// it is read, which made up a third of a short message's time. This one reads the time-stamp counter without that, so a
// reading may be some ten nanoseconds early or late.
//
// The counter is used only where the kernel keeps its own time by it, and so has found it steady and equal on all cores.
// Elsewhere this is the monotonic clock.
#pragma once

#include <chrono>
#include <cstdint>

namespace prl {

// Seconds on the monotonic clock.
inline double monotonic_seconds() {
  return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count();
}

class IntervalClock {
 public:
  // The first one of a process takes half a millisecond, to find the counter's rate within 0.1 %.
  IntervalClock();

  // Since some moment: only differences between readings of one clock mean anything.
  double seconds() const {
    if (seconds_per_tick_ == 0.0) return monotonic_seconds();
    return static_cast<double>(static_cast<std::int64_t>(ticks() - first_tick_)) * seconds_per_tick_;
  }

 private:
  static std::uint64_t ticks() {
#if defined(__x86_64__)
    return __builtin_ia32_rdtsc();
#else
    return 0;
#endif
  }
  static double measure_seconds_per_tick();

  double seconds_per_tick_ = 0.0;  // 0: the counter is not used
  std::uint64_t first_tick_ = 0;
};

}  // namespace prl
