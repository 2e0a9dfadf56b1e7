// A learner on tensors (tensor_learner.hpp) as the Learner of rollouts that CPU workers collect.
//
// A round's rollouts go to the device once (staged_rollouts.hpp). The loss and the optimiser stay there, and the weights
// come back with the last update. No gradient reaches the host, so only a learner that has all samples to itself can
// work in this way. Its checkpoints are those of the CPU's learners.
//
// SAC and DQN learn from a replay, so they send batches in place of rollouts (algorithms/sac/device_sac.hpp and
// algorithms/dqn/resident_dqn.hpp).
#pragma once

#include <memory>
#include <string_view>

#include "algorithms/registry.hpp"

namespace prl {

// Why this algorithm and network cannot learn in this way; empty if they can.
std::string_view why_not_staged(const RuleSetting& setting, const NetworkSpec& network);

// Works like make_learner(). The plan must have one shard and no absent steps. Throws std::runtime_error with one line.
std::unique_ptr<Learner> make_staged_learner(const RuleSetting& setting, const NetworkLayout& layout,
                                             const LearnerPlan& plan, LearnerStorage storage);

}  // namespace prl
