// SAC with only its gradients on a GPU (algorithms/tensor/tensor_sac.cpp), for several shards or learners.
//
// Every update sends the parameters and the targets, and fetches the gradient. All else is the CPU's learner (sac.hpp).
#pragma once

#include <memory>

#include "algorithms/sac/sac_setting.hpp"
#include "core/learner.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

std::unique_ptr<Learner> make_autograd_sac(const NetworkLayout& layout, const SacSetting& setting,
                                           const LearnerPlan& plan, LearnerStorage storage);

}  // namespace prl
