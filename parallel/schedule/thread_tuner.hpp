// Chooses the numbers of threads while a training runs, by hill climbing on the seconds per environment step.
//
// Rounds are timed in windows. Now and then, one window is a trial of other numbers: the most that the free cores allow,
// one step up or down in either phase or both, or the serial run. A faster trial becomes the choice. A slower one is
// repeated only after a pause that grows with the time that it has lost, and with the age of the choice.
//
// Timing alone would never leave a core to another program, since more threads win a larger share of a busy machine.
// So the threads are also limited to the cores that others leave free.
#pragma once

#include <array>
#include <map>
#include <vector>

#include "parallel/host/contention.hpp"
#include "parallel/schedule/thread_counts.hpp"

namespace prl {

class ThreadTuner {
 public:
  // Each list has the possible numbers of threads, ascending from 1. The first choice is the largest of both.
  ThreadTuner(std::vector<int> collecting, std::vector<int> learning);

  // The numbers for the next round.
  ThreadCounts threads() const { return running_; }

  // Takes the time of a round with threads(), which includes any change to them.
  void add_round(double seconds, long steps);

  // Takes what other programs have lately used of the run's `cpus` CPUs.
  void add_contention(const Contention& interval, int cpus);

 private:
  struct Window {
    double seconds = 0.0;
    double steps = 0.0;
  };

  ThreadCounts within_limit(ThreadCounts threads) const;
  void begin_due_trial();
  void end_trial(double step_seconds);
  void run_with(ThreadCounts threads);

  std::vector<int> collecting_;
  std::vector<int> learning_;
  ThreadCounts chosen_;
  ThreadCounts running_;  // It differs from chosen_ during a trial.
  int most_cores_;
  double age_seconds_ = 0.0;
  double chosen_at_seconds_ = 0.0;  // the age at which a trial last won, or cores became free
  Window window_;
  Window since_change_;
  std::array<double, 2> step_seconds_{};       // of the choice's last two windows, or 0 before those
  std::map<ThreadCounts, double> next_trial_;  // as an age
};

}  // namespace prl
