#include "parallel/schedule/thread_tuner.hpp"

#include <algorithm>
#include <utility>

namespace prl {
namespace {

constexpr double kWindowSeconds = 0.04;
// The trials of one candidate then cost at most 0.5 % of the time.
constexpr double kPausePerLostSecond = 200.0;
// A passing disturbance hurts many threads more than few, so more threads are tried again sooner, unless they were far
// slower.
constexpr double kHopelessSpeedup = 0.6;
constexpr double kPausePerLostSecondOfMore = 50.0;
constexpr double kLongestSpellSeconds = 5.0;
constexpr double kLongestPauseByAgeSeconds = 60.0;
// A trial must be this much faster. A tie in a slow spell would otherwise give up threads that are hard to win back.
constexpr double kLeastGainOfMore = 1.02;
constexpr double kLeastGainOfFewer = 1.03;
// A smaller gain may be noise.
constexpr double kClearGain = 1.1;
// A core still counts as free if others use this share of it.
constexpr double kToleratedLoad = 0.3;
constexpr double kToleratedLostShare = 0.1;
// A run that computes always wants at least one core. Below this share its steps block, and its threads need no cores.
constexpr double kLeastBusyShare = 0.8;
// A run risks a round that may be wasted, such as a serial one, only once it is this many times as old.
constexpr double kAgePerSlowRound = 100.0;
// The work has changed if a phase's time changes by this factor, which is more than a core's slow spell causes, and by
// this share of the round.
constexpr double kLeastFactorOfChange = 2.0;
constexpr double kLeastShareOfChange = 0.2;
// Other threads explain a factor as large as their ratio, times this allowance for noise.
constexpr double kAllowanceForNoise = 1.25;
// Fewer threads are tried within so many rounds of a change. Uneven rounds would otherwise cause one trial after another.
constexpr double kPauseRoundsAfterChange = 100.0;
// Two threads took as long as one for A2C's update of this length, and longer for shorter ones.
constexpr double kShortestDividedSeconds = 120e-6;
// A round has made no update if the last update took this many times as much work as the round's learning phase.
constexpr double kLeastFactorOfUpdate = 8.0;
// The tuner stops waiting for the next update once the last one is a smaller share of the time than this.
constexpr double kLeastShareOfUpdate = 0.05;

constexpr std::array kPhases = {&ThreadCounts::collecting, &ThreadCounts::learning};

int count_at_most(const std::vector<int>& counts, int limit) {
  return *(std::ranges::upper_bound(counts, std::max(1, limit)) - 1);
}

// The count that lies so many places above `count` in the list, or else the list's nearer end.
int count_beside(const std::vector<int>& counts, int count, std::ptrdiff_t places) {
  const std::ptrdiff_t place = std::ranges::lower_bound(counts, count) - counts.begin() + places;
  return *(counts.begin() + std::clamp<std::ptrdiff_t>(place, 0, std::ssize(counts) - 1));
}

ThreadCounts only_phase(std::size_t phase, ThreadCounts threads) {
  threads.*kPhases[1 - phase] = 0;
  return threads;
}

bool has_more_threads(ThreadCounts threads, ThreadCounts other) {
  return threads.collecting + threads.learning > other.collecting + other.learning;
}

bool is_cheap(double round_seconds, double age_seconds) {
  return round_seconds <= std::max(kWindowSeconds, age_seconds / kAgePerSlowRound);
}

bool exceeds(ThreadCounts threads, ThreadCounts most) {
  return threads.collecting > most.collecting || threads.learning > most.learning;
}

}  // namespace

ThreadTuner::ThreadTuner(std::vector<int> collecting, std::vector<int> learning, std::optional<int> cores)
    : counts_{std::move(collecting), std::move(learning)},
      cores_(cores.value_or(std::max(counts_[0].back(), counts_[1].back()))),
      free_cores_(cores_),
      chosen_(within_limit(limit())),
      running_(chosen_) {}

ThreadCounts ThreadTuner::limit() const {
  return {steps_block_ ? counts_[0].back() : free_cores_, learns_briefly_ ? 1 : free_cores_};
}

ThreadCounts ThreadTuner::within_limit(ThreadCounts threads) const {
  return {count_at_most(counts_[0], std::min(threads.collecting, limit().collecting)),
          count_at_most(counts_[1], std::min(threads.learning, limit().learning))};
}

void ThreadTuner::run_with(ThreadCounts threads) {
  running_ = threads;
  window_ = {};
  since_change_ = {};
  suspects_change_ = false;
  unjudged_.reset();
}

void ThreadTuner::add_round(double seconds, long steps, std::optional<double> learning_seconds) {
  knows_phases_ = learning_seconds.has_value();
  const double learning = learning_seconds.value_or(seconds / 2);
  age_seconds_ += seconds;
  period_.add({{seconds - learning, learning}, static_cast<double>(std::max(1L, steps)), 0});
  const double work = learning * running_.learning;
  const double work_before = std::exchange(learning_work_, work);
  const bool skips_update = work * kLeastFactorOfUpdate < update_work_;
  if (skips_update && period_.seconds() < update_due_seconds_) return;
  // Only an update that stands out from the round before suggests a period. Otherwise the work may just shrink.
  update_work_ = knows_phases_ && work > kLeastFactorOfUpdate * work_before ? work : 0.0;
  update_due_seconds_ = learning / kLeastShareOfUpdate;

  period_.rounds = 1;
  const Window period = std::exchange(period_, {});
  since_change_.add(period);
  // The round after a change starts threads and fills caches, which only a long round hides.
  if (since_change_.rounds == 1 && period.seconds() < 4 * kWindowSeconds) return;
  window_.add(period);
  if (window_.seconds() < kWindowSeconds) return;

  const Window window = std::exchange(window_, {});
  if (running_ != chosen_) return end_trial({running_, window, since_change_});
  add_window_of_choice(window);
}

// Whether a window with these threads differs from one of the choice by more than the threads can explain.
bool ThreadTuner::shows_other_work(const Window& window, ThreadCounts threads, const Window& of_choice) const {
  const double least_difference = kLeastShareOfChange * std::min(window.step_seconds(), of_choice.step_seconds());
  for (std::size_t phase = 0; phase < kPhases.size(); ++phase) {
    const auto [fewer, more] = std::minmax(threads.*kPhases[phase], chosen_.*kPhases[phase]);
    const double factor = std::max(kLeastFactorOfChange, kAllowanceForNoise * more / fewer);
    const double now = window.phase_seconds[phase] / window.steps;
    const double before = of_choice.phase_seconds[phase] / of_choice.steps;
    const auto [shorter, longer] = std::minmax(now, before);
    if (longer > factor * shorter && longer - shorter > least_difference) return true;
  }
  return false;
}

bool ThreadTuner::shows_change(const Window& window) const {
  if (first_window_.rounds == 0) return false;
  // Longer rounds may gain from more threads, even if each step takes as long as before.
  if (window.round_steps() > kLeastFactorOfChange * first_window_.round_steps()) return true;
  return shows_other_work(window, chosen_, first_window_) || shows_other_work(window, chosen_, usual_window());
}

void ThreadTuner::forget_former_work(const Window& window) {
  const double latest = age_seconds_ + kPauseRoundsAfterChange * window.round_seconds();
  if (unjudged_) next_trial_[unjudged_->threads] = latest;
  for (auto& [threads, age] : next_trial_) age = exceeds(threads, chosen_) ? 0.0 : std::min(age, latest);
  chosen_at_seconds_ = age_seconds_;
  unjudged_.reset();
  serial_factor_.reset();
  first_window_ = {};
  last_windows_ = {};
}

void ThreadTuner::add_window_of_choice(const Window& window) {
  const bool differs = shows_change(window);
  // A single window may have been disturbed, or may hold rounds of both kinds.
  suspects_change_ = differs && !suspects_change_;
  if (suspects_change_) return;
  if (differs) forget_former_work(window);
  last_windows_ = {last_windows_[1], window};
  if (const std::optional<Trial> trial = std::exchange(unjudged_, {})) {
    judge(*trial);
    if (chosen_ == trial->threads) return;
  }
  const bool is_first = first_window_.rounds == 0;
  if (is_first) first_window_ = window;
  // The usual window may lie between two rounds that learn.
  const double learning = std::max(usual_window().round_learning_seconds(), since_change_.round_learning_seconds());
  // Only a first window can take threads from the learner, so that it keeps those that it wins back in a trial.
  learns_briefly_ = knows_phases_ && learning < kShortestDividedSeconds && (is_first || learns_briefly_);
  keep_to_limit();
  if (running_ == chosen_ && last_windows_[0].rounds > 0) begin_due_trial();
}

// A disturbance only ever adds time, so the faster window describes the choice.
const ThreadTuner::Window& ThreadTuner::usual_window() const {
  const auto& [older, newer] = last_windows_;
  return older.rounds > 0 && older.step_seconds() < newer.step_seconds() ? older : newer;
}

bool ThreadTuner::begin_trial_if_due(ThreadCounts wanted) {
  const ThreadCounts candidate = within_limit(wanted);
  if (candidate == chosen_ || next_trial_[candidate] > age_seconds_) return false;
  for (std::size_t phase = 0; phase < kPhases.size(); ++phase) {
    const ThreadCounts count = only_phase(phase, candidate);
    if (count != only_phase(phase, chosen_) && next_trial_[count] > age_seconds_) return false;
  }
  run_with(candidate);
  return true;
}

void ThreadTuner::begin_due_trial() {
  const auto [collecting, learning] = chosen_;
  const ThreadCounts more{count_beside(counts_[0], collecting, 1), count_beside(counts_[1], learning, 1)};
  const auto candidates = std::to_array<ThreadCounts>({limit(),
                                                       {collecting - 1, learning - 1},
                                                       {collecting - 1, learning},
                                                       {collecting, learning - 1},
                                                       more,
                                                       {more.collecting, learning},
                                                       {collecting, more.learning}});
  for (const ThreadCounts wanted : candidates) {
    if (begin_trial_if_due(wanted)) return;
  }
  const double round_seconds = usual_window().round_seconds();
  // The estimate is noisy, so it is trusted only with short rounds.
  const bool seems_short = serial_factor_ && round_seconds * *serial_factor_ <= kWindowSeconds;
  if (seems_short || is_cheap(round_seconds * chosen_.cores(), age_seconds_)) begin_trial_if_due({1, 1});
}

double ThreadTuner::pause_after_loss(double lost_seconds, bool may_recover) const {
  const double pause_by_age = std::min(age_seconds_ - chosen_at_seconds_, kLongestPauseByAgeSeconds);
  return std::max(pause_by_age, lost_seconds * (may_recover ? kPausePerLostSecondOfMore : kPausePerLostSecond));
}

// The seconds by which the trial's phase was slower than the choice's in each step, or 0 if it had the same threads.
double ThreadTuner::excess_of_step(std::size_t phase, const Trial& trial) const {
  if (trial.threads.*kPhases[phase] == chosen_.*kPhases[phase]) return 0.0;
  const Window& usual = usual_window();
  return trial.timed.phase_seconds[phase] / trial.timed.steps - usual.phase_seconds[phase] / usual.steps;
}

// Returns the phase's count for the trial that follows this one. A faster phase moves on by `places`.
int ThreadTuner::judge_phase(std::size_t phase, const Trial& trial, int places) {
  const int former = chosen_.*kPhases[phase];
  const int tried = trial.threads.*kPhases[phase];
  if (tried == former) return former;
  const double excess_seconds = excess_of_step(phase, trial);
  if (excess_seconds < 0.0) return count_beside(counts_[phase], tried, tried > former ? places : -places);
  // The count has lost in its own phase, so it needs no further trial with the other phase's former count.
  const bool changed_both = only_phase(1 - phase, trial.threads) != only_phase(1 - phase, chosen_);
  if (knows_phases_ && changed_both) {
    const double pause = pause_after_loss(excess_seconds * trial.whole.steps, tried > former);
    next_trial_[only_phase(phase, trial.threads)] = age_seconds_ + pause;
  }
  return former;
}

bool ThreadTuner::wins(const Trial& trial) const {
  const double speedup = usual_window().step_seconds() / trial.timed.step_seconds();
  if (has_more_threads(trial.threads, chosen_)) return speedup >= kLeastGainOfMore;
  // Threads that were slower in their own phase must not win by the other phase's noise.
  const bool gains_directly = excess_of_step(0, trial) + excess_of_step(1, trial) <= 0.0;
  return speedup >= (gains_directly ? kLeastGainOfFewer : kClearGain);
}

void ThreadTuner::end_trial(const Trial& trial) {
  // Fewer threads also win if the work has shrunk a little. One more window of the choice shows that, if it is cheap.
  const bool has_fewer = !has_more_threads(trial.threads, chosen_);
  const bool is_doubted = has_fewer && is_cheap(usual_window().round_seconds(), age_seconds_);
  if (!is_doubted && wins(trial) && !shows_other_work(trial.timed, trial.threads, usual_window())) return judge(trial);
  run_with(chosen_);
  unjudged_ = trial;
}

// Extrapolates a trial of fewer threads to the serial run, by Amdahl's law: T(n) = s + p / n.
void ThreadTuner::estimate_serial_factor(const Trial& trial, double speedup) {
  const double many = chosen_.cores();
  const double few = trial.threads.cores();
  if (few >= many) return;
  const double divided = (1 / speedup - 1) / (1 / few - 1 / many);
  serial_factor_ = std::clamp(1 + divided * (1 - 1 / many), 1.0, many);
}

void ThreadTuner::judge(const Trial& trial) {
  const Window usual = usual_window();
  const double speedup = usual.step_seconds() / trial.timed.step_seconds();
  const bool has_more = has_more_threads(trial.threads, chosen_);
  const bool has_won = wins(trial);
  const int places_after_win = speedup >= kClearGain ? 2 : 1;
  const int places = has_won ? places_after_win : 0;
  const ThreadCounts next{judge_phase(0, trial, places), judge_phase(1, trial, places)};
  if (has_won) {
    // The former choice gets a trial of its own, in case it has lost by chance. That comes soon if it is cheap.
    const double gained_seconds = (speedup - 1) * trial.timed.round_seconds();
    double pause = std::max(4 * trial.whole.seconds(), kPausePerLostSecondOfMore * gained_seconds);
    // The first choice may have been timed only within one slow spell, which also exaggerates the gain.
    const bool is_doubtful = chosen_at_seconds_ == 0.0 && age_seconds_ < kLongestSpellSeconds;
    if (is_doubtful && !has_more) pause = 2 * trial.whole.seconds();
    next_trial_[chosen_] = age_seconds_ + pause;
    // Each further gain of fewer threads also adds to what a trial of the most threads would lose.
    const ThreadCounts most = within_limit(limit());
    if (!has_more && most != chosen_) next_trial_[most] += kPausePerLostSecond * gained_seconds;
    serial_factor_.reset();
    chosen_ = trial.threads;
    chosen_at_seconds_ = age_seconds_;
    first_window_ = trial.timed;
    last_windows_ = {Window{}, trial.timed};
    if (running_ != chosen_) run_with(chosen_);
  } else {
    estimate_serial_factor(trial, speedup);
    const double lost_seconds = trial.whole.seconds() - usual.step_seconds() * trial.whole.steps;
    next_trial_[trial.threads] = age_seconds_ + pause_after_loss(lost_seconds, has_more && speedup > kHopelessSpeedup);
  }
  begin_trial_if_due(next);
}

void ThreadTuner::add_contention(const Contention& interval, int cpus) {
  const double spare_cpus = std::min(cpus - interval.others_seconds / interval.seconds, interval.spare_quota);
  int free_cores = static_cast<int>(spare_cpus + kToleratedLoad);
  // Threads that hardly wait for their cores are in nobody's way. A round waits for the one that waits longest.
  const double lost_share = std::max(interval.lost_share(), interval.largest_lost_share());
  if (lost_share < kToleratedLostShare) free_cores = std::max(free_cores, chosen_.cores());
  const bool mostly_sleeps = interval.wanted_seconds() < kLeastBusyShare * interval.seconds;
  if (mostly_sleeps) free_cores = cpus;
  free_cores = std::clamp(free_cores, 1, cores_);
  if (free_cores > free_cores_) chosen_at_seconds_ = age_seconds_;
  free_cores_ = free_cores;
  keep_to_limit();
}

void ThreadTuner::set_steps_block(bool block) {
  if (std::exchange(steps_block_, block) == block) return;
  if (block && last_windows_[1].rounds == 0) {
    chosen_ = within_limit(limit());
    run_with(chosen_);
  }
  keep_to_limit();
  // More threads may gain so much that their trial does not wait for a second window.
  if (block) begin_trial_if_due(limit());
}

void ThreadTuner::keep_to_limit() {
  const ThreadCounts most = limit();
  // The candidates beyond the limit are tried as soon as it rises.
  std::erase_if(next_trial_, [&](const auto& trial) { return exceeds(trial.first, most); });
  if (unjudged_ && exceeds(unjudged_->threads, most)) unjudged_.reset();
  if (!exceeds(chosen_, most) && !exceeds(running_, most)) return;
  chosen_ = within_limit(chosen_);
  first_window_ = {};
  last_windows_ = {};
  run_with(chosen_);
}

}  // namespace prl
