// Tells whether a thread sleeps in a piece of work that it repeats, as it does in environment steps that block.
//
// The time asleep is what remains of the wall-clock time beside the thread's CPU time and its waiting for a core. So a
// busy machine is not taken for steps that block.
#pragma once

namespace prl {

// A thread's times in seconds, from arbitrary origins.
struct ThreadClocks {
  double wall = 0.0;
  double running = 0.0;
  double waiting = 0.0;  // for a core
  long sleeps = 0;       // how often it has given up its core
};

ThreadClocks clocks_of_this_thread();

class SleepWatch {
 public:
  // Reading the clocks takes microseconds, so only a few pieces of work in a second are due to be timed.
  bool is_due(double now) const { return now >= due_; }
  void add(const ThreadClocks& before, const ThreadClocks& after);

  bool blocks() const { return blocks_; }

 private:
  double due_ = 0.0;
  double running_seconds_ = 0.0;
  double sleeping_seconds_ = 0.0;
  long sleeps_ = 0;
  bool blocks_ = false;
};

}  // namespace prl
