#include "algorithms/normalisation/learner_wrappers.hpp"

#include <utility>

#include "algorithms/descriptor.hpp"
#include "algorithms/normalisation/normalising_learner.hpp"
#include "algorithms/normalisation/reward_clipping_learner.hpp"

namespace prl {
namespace {

float discount_of(RuleSetting setting) {
  for (const SettingField& field : fields_of(setting)) {
    if (field.name == "gamma") return *std::get<float*>(field.value);
  }
  return 1.0F;
}

}  // namespace

std::unique_ptr<Learner> with_wrappers(std::unique_ptr<Learner> learner, const RuleSetting& setting,
                                       const NetworkLayout& layout, const LearnerPlan& plan,
                                       const SharedParameters* shared) {
  if (layout.buffers.size() > 0 && !descriptor_of(setting).normalises) {
    const bool replays = descriptor_of(setting).capabilities.takes_single_rollouts;
    learner = with_normalisation(std::move(learner), layout, plan, discount_of(setting), shared, replays);
  }
  if (layout.spec.clip_rewards) learner = std::make_unique<RewardClippingLearner>(std::move(learner), plan);
  return learner;
}

}  // namespace prl
