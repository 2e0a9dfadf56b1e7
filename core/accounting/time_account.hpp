// How a thread accounts for its time. It is in one TimePart at any moment, and each switch adds the time since the last
// one to the part that ends, so the parts add up to the thread's life. The same switches write the events of --trace.
//
// A thread has an account once it has taken a role, in a program that has called start_accounts() (run_accounts.hpp).
// Without an account these calls do nothing. None of them allocates or takes a lock, and a switch reads the clock once.
#pragma once

#include <cstdint>

#include "core/accounting/time_part.hpp"

namespace prl {

struct ThreadAccount;

// Opens the calling thread's account if it has none. A thread waits until it says that it does something else.
void take_role(ThreadRole role);

// Returns the part that ends. Switching to the current part costs no reading of the clock.
TimePart switch_to(TimePart part);
TimePart current_part();

// Counts `seconds` of the time since the last switch as `part`, where that is known only afterwards.
void reassign(TimePart part, double seconds);
// The same for the `seconds` that have just passed.
void reassign_last(TimePart part, double seconds);

// Says that this thread's simulator tells its resets from its steps.
void note_timed_resets();

// Says that the step which is being replayed took `seconds` in another process.
void note_hosted_step(double seconds);

// Switches to a part, and back at the end of the scope, whatever the part has become by then.
class PartScope {
 public:
  explicit PartScope(TimePart part) : before_(switch_to(part)) {}
  ~PartScope() { switch_to(before_); }
  PartScope(const PartScope&) = delete;
  PartScope& operator=(const PartScope&) = delete;

 private:
  TimePart before_;
};

// A scope outside the timed window. Switches within it are ignored.
class UntimedScope {
 public:
  explicit UntimedScope(TimePart part = TimePart::kUntimed);
  ~UntimedScope();
  UntimedScope(const UntimedScope&) = delete;
  UntimedScope& operator=(const UntimedScope&) = delete;

 private:
  PartScope scope_;
  ThreadAccount* account_;
};

// The scope of an actor's steps. A slow step is always timed. Cheap ones can take as little as a few readings of the
// clock, so only a sample of them is timed, which then divides the scope's time between environments and inference.
class RolloutClock {
 public:
  // `charged` says whether the steps pay their step cost. The first that do mark the end of the warm-up.
  explicit RolloutClock(bool charged);
  ~RolloutClock();
  RolloutClock(const RolloutClock&) = delete;
  RolloutClock& operator=(const RolloutClock&) = delete;

  void begin_step() {
    timed_ = steps_++ >= next_timed_;
    if (timed_) begin_sample();
  }
  // Each of the next two calls names what the step has done since the previous call.
  void after_inference() {
    if (timed_) inference_seconds_ += lap();
  }
  void after_environments(int resets) {
    resets_ += resets;
    if (timed_) environment_seconds_ += lap();
  }
  void end_step() {
    if (timed_) end_sample();
  }

 private:
  void begin_sample();
  double lap();
  void end_sample();

  ThreadAccount* account_ = nullptr;
  TimePart before_ = TimePart::kWaiting;
  bool timed_ = false;
  std::int64_t steps_ = 0;
  std::int64_t resets_ = 0;
  std::int64_t next_timed_ = INT64_MAX;
  double lap_begin_ = 0.0;
  double inference_seconds_ = 0.0;
  double environment_seconds_ = 0.0;
};

}  // namespace prl
