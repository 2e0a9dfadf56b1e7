// DQN with its networks, its loss and Adam on a GPU (algorithms/tensor/tensor_dqn.hpp).
//
// The replay, the batches, the schedule and the checkpoints are those of the CPU's learner (dqn.hpp), so the two differ
// only by rounding. The weights come back with a round's last update.
#pragma once

#include <memory>

#include "algorithms/dqn/dqn_setting.hpp"

namespace prl {

// No gradient reaches the host, so the plan must have one shard, and nobody else may change the weights.
std::unique_ptr<Learner> make_resident_dqn(const NetworkLayout& layout, const DqnSetting& setting,
                                           const LearnerPlan& plan, LearnerStorage storage);

}  // namespace prl
