// A timeline of what each thread does, for prl train --trace. Forked workers write into their parent's memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace prl {

enum class Activity : std::uint8_t { kCollect, kLearn, kTransfer, kEvaluate };

struct TraceEvent {
  double begin = 0.0;  // seconds on the monotonic clock
  double end = 0.0;
  int rank = 0;
  int process = 0;
  int thread = 0;
  Activity activity = Activity::kCollect;
};

// Whether a trace is being recorded. It is set once, before any worker starts.
inline bool tracing = false;

// Starts recording, and the time accounts whose switches make the events (core/accounting/time_account.hpp).
// Events beyond the first `capacity` are counted and dropped. Throws std::system_error.
void start_trace(std::size_t capacity);
double trace_seconds();
// Records that the calling thread did `activity` from `begin` until now, leaving out time that is already recorded.
void trace_since(Activity activity, double begin);
// The same until `end`. An event that continues the thread's last one extends it.
void trace_between(Activity activity, double begin, double end);
// The recorded events. Call this only after the workers have ended.
std::span<const TraceEvent> traced_events();
std::size_t dropped_trace_events();

class TraceSpan {
 public:
  explicit TraceSpan(Activity activity) : activity_(activity), begin_(tracing ? trace_seconds() : 0.0) {}
  ~TraceSpan() {
    if (tracing) trace_since(activity_, begin_);
  }
  TraceSpan(const TraceSpan&) = delete;
  TraceSpan& operator=(const TraceSpan&) = delete;

 private:
  Activity activity_;
  double begin_;
};

}  // namespace prl
