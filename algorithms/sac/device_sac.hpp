// SAC with its losses on a GPU (algorithms/tensor/tensor_sac.hpp).
//
// The replay, the batches, the noise, the schedule and the checkpoints are those of the CPU's learner (sac.hpp), so the
// two differ only by rounding.
#pragma once

#include <memory>

#include "algorithms/sac/sac_setting.hpp"
#include "core/learner.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

// The networks, the targets and Adam stay on the device, and the parameters come back with a round's last update. No
// gradient reaches the host, so the plan must have one shard, and nobody else may change the parameters.
std::unique_ptr<Learner> make_resident_sac(const NetworkLayout& layout, const SacSetting& setting,
                                           const LearnerPlan& plan, LearnerStorage storage);

// For several shards or learners. Every update sends the parameters and the targets, and fetches the gradient.
std::unique_ptr<Learner> make_autograd_sac(const NetworkLayout& layout, const SacSetting& setting,
                                           const LearnerPlan& plan, LearnerStorage storage);

}  // namespace prl
