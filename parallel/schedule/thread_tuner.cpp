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
constexpr double kLongestPauseByAgeSeconds = 60.0;
// More threads must be this much faster, so that a tie goes to fewer.
constexpr double kLeastGainOfThreads = 1.02;
// A core still counts as free if others use this share of it.
constexpr double kToleratedLoad = 0.3;
constexpr double kToleratedLostShare = 0.1;
// A run that computes always wants at least one core. Below this share its steps block, and its threads need no cores.
constexpr double kLeastBusyShare = 0.8;

int count_at_most(const std::vector<int>& counts, int limit) {
  return *(std::ranges::upper_bound(counts, std::max(1, limit)) - 1);
}

int count_above(const std::vector<int>& counts, int count) {
  const auto above = std::ranges::upper_bound(counts, count);
  return above == counts.end() ? count : *above;
}

}  // namespace

ThreadTuner::ThreadTuner(std::vector<int> collecting, std::vector<int> learning)
    : collecting_(std::move(collecting)),
      learning_(std::move(learning)),
      chosen_{collecting_.back(), learning_.back()},
      running_(chosen_),
      most_cores_(chosen_.cores()) {}

ThreadCounts ThreadTuner::within_limit(ThreadCounts threads) const {
  return {count_at_most(collecting_, std::min(threads.collecting, most_cores_)),
          count_at_most(learning_, std::min(threads.learning, most_cores_))};
}

void ThreadTuner::run_with(ThreadCounts threads) {
  running_ = threads;
  window_ = {};
  since_change_ = {};
}

void ThreadTuner::add_round(double seconds, long steps) {
  const bool follows_change = since_change_.steps == 0.0;
  const auto counted_steps = static_cast<double>(std::max(1L, steps));
  age_seconds_ += seconds;
  since_change_.seconds += seconds;
  since_change_.steps += counted_steps;
  // The round after a change starts threads and fills caches, which only a long round hides.
  if (follows_change && seconds < 4 * kWindowSeconds) return;
  window_.seconds += seconds;
  window_.steps += counted_steps;
  if (window_.seconds < kWindowSeconds) return;

  const double step_seconds = window_.seconds / window_.steps;
  window_ = {};
  if (running_ != chosen_) return end_trial(step_seconds);
  step_seconds_ = {step_seconds_[1], step_seconds};
  if (step_seconds_[0] > 0.0) begin_due_trial();
}

void ThreadTuner::begin_due_trial() {
  const auto [collecting, learning] = chosen_;
  const ThreadCounts more{count_above(collecting_, collecting), count_above(learning_, learning)};
  const auto candidates = std::to_array<ThreadCounts>({{most_cores_, most_cores_},
                                                       {collecting - 1, learning - 1},
                                                       {collecting - 1, learning},
                                                       {collecting, learning - 1},
                                                       more,
                                                       {more.collecting, learning},
                                                       {collecting, more.learning},
                                                       {1, 1}});
  for (const ThreadCounts wanted : candidates) {
    const ThreadCounts candidate = within_limit(wanted);
    if (candidate != chosen_ && next_trial_[candidate] <= age_seconds_) return run_with(candidate);
  }
}

void ThreadTuner::end_trial(double step_seconds) {
  // A disturbance only ever adds time, so the faster window describes the choice.
  const double usual_seconds = std::ranges::min(step_seconds_);
  const double speedup = usual_seconds / step_seconds;
  const bool has_more = running_.collecting + running_.learning > chosen_.collecting + chosen_.learning;
  if (speedup >= (has_more ? kLeastGainOfThreads : 1.0)) {
    // The former choice soon gets a trial of its own, in case it has lost by chance.
    next_trial_[chosen_] = age_seconds_ + 4 * since_change_.seconds;
    chosen_ = running_;
    chosen_at_seconds_ = age_seconds_;
    step_seconds_ = {0.0, step_seconds};
    return;
  }
  const double lost_seconds = since_change_.seconds - usual_seconds * since_change_.steps;
  const double pause_by_age = std::min(age_seconds_ - chosen_at_seconds_, kLongestPauseByAgeSeconds);
  const bool may_recover = has_more && speedup > kHopelessSpeedup;
  const double pause_by_loss = lost_seconds * (may_recover ? kPausePerLostSecondOfMore : kPausePerLostSecond);
  next_trial_[running_] = age_seconds_ + std::max(pause_by_loss, pause_by_age);
  run_with(chosen_);
}

void ThreadTuner::add_contention(const Contention& interval, int cpus) {
  int free_cores = std::max(1, static_cast<int>(cpus - interval.others_seconds / interval.seconds + kToleratedLoad));
  // Threads that hardly wait for their cores are in nobody's way.
  if (interval.lost_share() < kToleratedLostShare) free_cores = std::max(free_cores, chosen_.cores());
  const bool mostly_sleeps = interval.wanted_seconds() < kLeastBusyShare * interval.seconds;
  if (mostly_sleeps) free_cores = cpus;
  if (free_cores > most_cores_) chosen_at_seconds_ = age_seconds_;
  most_cores_ = free_cores;
  // The candidates beyond the limit are tried as soon as it rises.
  std::erase_if(next_trial_, [this](const auto& trial) { return trial.first.cores() > most_cores_; });
  if (std::max(chosen_.cores(), running_.cores()) <= most_cores_) return;
  chosen_ = within_limit(chosen_);
  step_seconds_ = {};
  run_with(chosen_);
}

}  // namespace prl
