// Returns of the training episodes that ended in a segment, a thread an environment: what core/rollouts/episode_returns.hpp keeps
// of blocks.
#pragma once

#include <cmath>
#include <cstddef>
#include <cstdint>

#include "core/numerics/host_device.hpp"
#include "core/rollouts/time_major_segment.hpp"
#include "device/platform/thread_index.hpp"

namespace prl {

// Of one environment.
struct EpisodeSum {
  float running = 0.0F;           // the return of the episode under way, or NaN to leave it out
  float finished = 0.0F;          // added up over the episodes that ended
  std::int32_t episodes = 0;      // that ended
  std::int32_t solved_after = 0;  // steps until the first solved one had ended; 0: there was none
};

// Body of a kernel.
struct EpisodeSums {
  TimeMajorSegment segment;
  float solved_return = 0.0F;  // what a solved episode exceeds
  EpisodeSum* sums = nullptr;  // [environments]

  PRL_HOST_DEVICE void operator()(const ThreadIndex& index) const {
    const std::int64_t i = index.global();
    if (i >= segment.environments) return;
    float sum = sums[i].running;
    float ended = 0.0F;
    std::int32_t count = 0, solved = 0;
    for (std::int32_t t = 0; t < segment.steps; ++t) {
      const std::size_t row = segment.row(t, i);
      sum += segment.rewards[row];
      if (segment.ends[row] == 0) continue;
      if (!std::isnan(sum)) {
        ended += sum;
        ++count;
      }
      if (solved == 0 && sum > solved_return) solved = t + 1;
      sum = 0.0F;
    }
    sums[i] = {sum, ended, count, solved};
  }
};

}  // namespace prl
