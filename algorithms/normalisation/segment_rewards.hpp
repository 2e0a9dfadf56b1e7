// A loop over a segment's rewards, for learners that change them while they learn.
#pragma once

#include "core/rollouts/segment.hpp"

namespace prl {

// Calls visit(reward, raw) for every step that was taken. Each step gets its own element of `raw`.
template <typename Visit>
void for_each_reward(const SegmentView& segment, float* raw, const Visit& visit) {
  for (int i = 0; i < segment.count(); ++i) {
    const TrajectoryView trajectory = segment.trajectory(i);
    const int steps = present_steps(trajectory.ends, segment.layout().steps);
    for (int t = 0; t < steps; ++t) visit(trajectory.rewards[t], *raw++);
  }
}

}  // namespace prl
