// The learning curve that the examples print.
#pragma once

#include <cstdio>

#include "core/rollouts/episode_returns.hpp"

// Progress prints the mean return of the episodes that have ended, once in every `interval` rollouts. `unit` says
// whose steps it counts.
class Progress {
 public:
  Progress(int environments, int interval, const char* unit = "steps")
      : episodes_(environments), interval_(interval), unit_(unit) {}

  void add(const prl::SegmentView& rollout) {
    steps_ += prl::steps_taken(rollout);
    for (const double episode_return : episodes_.finish(rollout)) {
      return_sum_ += episode_return;
      ++episode_count_;
    }
    ++rollouts_;
    if (rollouts_ % interval_ != 0 || episode_count_ == 0) return;
    std::printf("  %7ld %s, mean return %5.1f\n", steps_, unit_, return_sum_ / episode_count_);
    return_sum_ = 0.0;
    episode_count_ = 0;
  }

 private:
  prl::EpisodeReturns episodes_;
  int interval_;
  const char* unit_;
  int rollouts_ = 0;
  long steps_ = 0;
  int episode_count_ = 0;
  double return_sum_ = 0.0;
};
