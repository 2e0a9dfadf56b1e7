// Rollouts that CPU workers have collected, made resident for a learner on tensors (tensor_learner.hpp).
//
// A round is rearranged by time in pinned memory, with its observations normalised, and goes to the device in one copy of
//
//   4 N T (observation size + action size + 4) + N T rounded up to a word
//
// bytes. For V-trace the copy also has 4 bytes for each cut that a round can have, and the observation of each that it has.
#pragma once

#include <memory>

#include "core/learner.hpp"
#include "core/policies/network_layout.hpp"
#include "core/rollouts/resident_rollouts.hpp"
#include "core/rollouts/segment.hpp"

namespace prl {

class StagedRollouts : public ResidentRollouts {
 public:
  // Makes `segment` the resident one. It must have all steps of the plan's environments. `parameters` are the host's,
  // and give the statistics of the observations.
  virtual void stage(const SegmentView& segment, const float* parameters) = 0;
};

// This function is in the LibTorch library, and other code reaches it through TorchLibrary. The rollouts lie on the GPU
// if the layout's device is CUDA.
std::unique_ptr<StagedRollouts> make_staged_rollouts(const NetworkLayout& layout, const LearnerPlan& plan);

}  // namespace prl
