// Running normalisation for any learner: it keeps the statistics (running_moments.hpp) and scales rewards.
//
//   r' = clip(r / sqrt(Var[G] + 1e-8), -10, 10)       standard
//   r' = clip(r / u, -b, b)                           robust, with the unit and the bounds of robust_bounds.hpp
//
// Source: Huang et al., "The 37 implementation details of proximal policy optimization" (2022), on continuous control.
// Deviation: statistics change once a round, not once a step, so rollout workers need not talk to each other. Rewards
// are scaled with statistics that include their own round. Observation statistics reach the parameters with the round's
// last update, so the learner normalises a batch with the statistics that it was collected with.
#pragma once

#include <memory>

#include "core/learner.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

// Wraps `learner`, which must have been made with the same `layout` and `plan`, and with `shared` as
// LearnerStorage::shared. The layout must have buffers for the statistics. `replays`: the learner keeps its samples.
std::unique_ptr<Learner> with_normalisation(std::unique_ptr<Learner> learner, const NetworkLayout& layout,
                                            const LearnerPlan& plan, float gamma, const SharedParameters* shared,
                                            bool replays = false);

}  // namespace prl
