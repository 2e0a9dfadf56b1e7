// How far a segment is from what the processor would have made of it: its judge where the bits cannot be equal.
//
// Two policies that round differently choose another action sooner or later, and nothing is alike from then on. So the
// segment's own actions are played again, from the same states with the same random numbers: what environments answer
// must have the same bits, and the policy's numbers are held, row by row, against those of core/policies/policy_kernel.hpp in
// single precision for the same observation.
#pragma once

#include <memory>

#include "core/policies/network_layout.hpp"
#include "core/rollouts/time_major_segment.hpp"
#include "device/rollouts/policy_rollout_run.hpp"

namespace prl {

// The largest absolute differences; NaN where something is NaN.
struct ReplayDifference {
  bool same_environments = true;  // observations, rewards, ends and the zeros among bootstrap values have the same bits
  double log_probs = 0.0;         // of the segment's actions
  double values = 0.0;            // bootstrap values included
  double actions = 0.0;  // of continuous ones; of discrete ones how far, in probability, the number drawn lies outside
                         // the action's part of [0, 1)
  double largest() const;
};

class RolloutReplay {
 public:
  virtual ~RolloutReplay() = default;

  // Plays the run's next segment, which was collected with `parameters` (flat, NetworkLayout).
  virtual ReplayDifference follow(const float* parameters, const TimeMajorSegment& segment) = 0;
};

// From new episodes of all environments on, as policy_rollouts_on_device() with the same setting. Throws
// std::invalid_argument for an unknown environment.
std::unique_ptr<RolloutReplay> rollout_replay(const PolicyRolloutSetting& setting, const NetworkLayout& layout);

}  // namespace prl
