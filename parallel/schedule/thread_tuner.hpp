// Chooses the numbers of threads while a training runs, by hill climbing on the seconds per environment step.
//
// Rounds are timed in windows. Now and then, one window is a trial of other numbers: the most that the free cores allow,
// one step up or down in either phase or both, or the serial run. A faster trial becomes the choice. A slower one is
// repeated only after a pause that grows with the time that it has lost, and with the age of the choice.
//
// A trial costs at least a round, so long rounds allow only a few. Each trial therefore leads to the next one by its
// phases: a phase that became faster moves further, and one that became slower goes back.
//
// The work itself may change, as when SAC begins to learn or episodes grow. The tuner then forgets its windows and
// shortens its pauses. A trial that loses, or wins by more than its threads can explain, may have met such a change. It
// is therefore judged only once the choice's next window has shown the same work as before.
//
// DQN may update only in every few rounds. The rounds up to an update then count as one, so windows span whole periods.
//
// Timing alone would never leave a core to another program, since more threads win a larger share of a busy machine.
// So the threads are also limited to the cores that others leave free. Rollout threads whose steps block are exempt.
#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "parallel/host/contention.hpp"
#include "parallel/schedule/thread_counts.hpp"

namespace prl {

class ThreadTuner {
 public:
  // Each list has the possible numbers of threads, ascending from 1. The first choice is the largest of both that fits
  // the run's `cores`.
  ThreadTuner(std::vector<int> collecting, std::vector<int> learning, std::optional<int> cores = {});

  // The numbers for the next round.
  ThreadCounts threads() const { return running_; }

  // Takes the time of a round with threads(), which includes any change to them. `learning_seconds` is a part of it.
  void add_round(double seconds, long steps, std::optional<double> learning_seconds = {});

  // Takes what other programs have lately used of the run's `cpus` CPUs and of its CPU quota.
  void add_contention(const Contention& interval, int cpus);

  // Says whether the rollout threads sleep in their steps, and so may be more than the cores. If that is known
  // before the choice has been timed, the most become the choice.
  void set_steps_block(bool block);

 private:
  // The arrays by phase have collecting first.
  struct Window {
    std::array<double, 2> phase_seconds{};
    double steps = 0.0;
    long rounds = 0;

    void add(const Window& other) {
      phase_seconds[0] += other.phase_seconds[0];
      phase_seconds[1] += other.phase_seconds[1];
      steps += other.steps;
      rounds += other.rounds;
    }
    double seconds() const { return phase_seconds[0] + phase_seconds[1]; }
    double step_seconds() const { return seconds() / steps; }
    double round_seconds() const { return seconds() / static_cast<double>(rounds); }
    double round_learning_seconds() const { return phase_seconds[1] / static_cast<double>(rounds); }
    double round_steps() const { return steps / static_cast<double>(rounds); }
  };

  struct Trial {
    ThreadCounts threads;
    Window timed;
    Window whole;  // It includes the untimed round after the change of threads.
  };

  ThreadCounts limit() const;
  ThreadCounts within_limit(ThreadCounts threads) const;
  void keep_to_limit();
  const Window& usual_window() const;
  bool shows_other_work(const Window& window, ThreadCounts threads, const Window& of_choice) const;
  bool shows_change(const Window& window) const;
  void forget_former_work(const Window& window);
  void add_window_of_choice(const Window& window);
  double pause_after_loss(double lost_seconds, bool may_recover) const;
  bool begin_trial_if_due(ThreadCounts wanted);
  void begin_due_trial();
  double excess_of_step(std::size_t phase, const Trial& trial) const;
  int judge_phase(std::size_t phase, const Trial& trial, int places);
  bool wins(const Trial& trial) const;
  void estimate_serial_factor(const Trial& trial, double speedup);
  void judge(const Trial& trial);
  void end_trial(const Trial& trial);
  void run_with(ThreadCounts threads);

  std::array<std::vector<int>, 2> counts_;  // by phase
  int cores_;
  int free_cores_;
  bool steps_block_ = false;
  bool knows_phases_ = false;
  bool learns_briefly_ = false;   // Learning is too short to gain from several threads.
  bool suspects_change_ = false;  // The choice's latest window showed other work.
  ThreadCounts chosen_;
  ThreadCounts running_;                 // It differs from chosen_ during a trial.
  std::optional<double> serial_factor_;  // the serial run's estimated seconds over the choice's
  double age_seconds_ = 0.0;
  double chosen_at_seconds_ = 0.0;   // the age at which a trial last won, the work changed, or cores became free
  double learning_work_ = 0.0;       // the last round's seconds of learning times its threads
  double update_work_ = 0.0;         // the same of the update that ended the last period
  double update_due_seconds_ = 0.0;  // the length at which the period ends without an update
  Window period_;                    // the rounds since the last update
  Window window_;
  Window since_change_;
  std::array<Window, 2> last_windows_{};  // the choice's last two, which are empty at first
  Window first_window_;                   // the choice's first with the present work, which shows a gradual change
  std::optional<Trial> unjudged_;         // It waits for the choice's next window.
  // The age from which each candidate may be tried again. A count of 0 stands for any count in that phase.
  std::map<ThreadCounts, double> next_trial_;
};

}  // namespace prl
