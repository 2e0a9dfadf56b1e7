// The learning curve that the examples print.
#pragma once

#include <cstdio>

#include "core/rollouts/episode_returns.hpp"

// Progress prints the mean return of the episodes that have ended, once in every `interval` rollouts.
class Progress {
 public:
  Progress(int environments, int interval) : episodes_(environments), interval_(interval) {}

  void add(const prl::SegmentView& rollout) {
    steps_ += prl::steps_taken(rollout);
    for (const double episode_return : episodes_.finish(rollout)) {
      return_sum_ += episode_return;
      ++episode_count_;
    }
    ++rollouts_;
    if (rollouts_ % interval_ != 0 || episode_count_ == 0) return;
    std::printf("  %7ld steps, mean return %5.1f\n", steps_, return_sum_ / episode_count_);
    return_sum_ = 0.0;
    episode_count_ = 0;
  }

 private:
  prl::EpisodeReturns episodes_;
  int interval_;
  int rollouts_ = 0;
  long steps_ = 0;
  int episode_count_ = 0;
  double return_sum_ = 0.0;
};
