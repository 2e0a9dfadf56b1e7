// The wrappers that any algorithm's learner gets where the network asks for them: normalisation and reward clipping.
#pragma once

#include <memory>

#include "algorithms/registry.hpp"

namespace prl {

// `learner` must have been made with the same setting, layout and plan, and with `shared` as LearnerStorage::shared.
std::unique_ptr<Learner> with_wrappers(std::unique_ptr<Learner> learner, const RuleSetting& setting,
                                       const NetworkLayout& layout, const LearnerPlan& plan,
                                       const SharedParameters* shared);

}  // namespace prl
