#include "core/process/interval_clock.hpp"

#include <fstream>
#include <limits>
#include <string>

namespace prl {
namespace {

constexpr double kCalibrationSeconds = 500e-6;

bool kernel_trusts_counter() {
  std::string source;
  std::ifstream("/sys/devices/system/clocksource/clocksource0/current_clocksource") >> source;
  return source == "tsc";
}

struct Moment {
  double seconds = 0.0;
  std::uint64_t tick = 0;
};

// By both clocks. Of several tries the shortest, since a thread may lose its core between two readings.
Moment now(std::uint64_t (*ticks)()) {
  constexpr int kTries = 8;
  Moment moment;
  double shortest_seconds = std::numeric_limits<double>::infinity();
  for (int i = 0; i < kTries; ++i) {
    const double before_seconds = monotonic_seconds();
    const std::uint64_t tick = ticks();
    const double taken_seconds = monotonic_seconds() - before_seconds;
    if (taken_seconds >= shortest_seconds) continue;
    shortest_seconds = taken_seconds;
    moment = {before_seconds + taken_seconds / 2.0, tick};
  }
  return moment;
}

}  // namespace

IntervalClock::IntervalClock() {
  static const double measured = kernel_trusts_counter() ? measure_seconds_per_tick() : 0.0;
  seconds_per_tick_ = measured;
  first_tick_ = ticks();
}

double IntervalClock::measure_seconds_per_tick() {
  const Moment first = now(ticks);
  Moment last = first;
  while (last.seconds - first.seconds < kCalibrationSeconds) last = now(ticks);
  return last.tick > first.tick ? (last.seconds - first.seconds) / static_cast<double>(last.tick - first.tick) : 0.0;
}

}  // namespace prl
