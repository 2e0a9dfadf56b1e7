#include "algorithms/actor_critic/actor_critic.hpp"
#include "algorithms/descriptor.hpp"

namespace prl {
namespace {

template <typename Setting>
std::unique_ptr<Learner> construct(const RuleSetting& setting, const NetworkLayout& layout, const LearnerPlan& plan,
                                   LearnerStorage storage) {
  const auto& own = std::get<Setting>(setting);
  return std::make_unique<ActorCriticLearner>(layout, own.learner, own.targets, plan, std::move(storage));
}

}  // namespace

Descriptor describe(const A2cSetting& setting) {
  return {.name = "a2c",
          .make_learner = construct<A2cSetting>,
          .check_round = check_steps_of<A2cSetting>,
          .capabilities = {.why_not_on_tensors = "",
                           .why_not_sde = why_not_sde(setting.learner.backpropagation),
                           .images = true,
                           .recurrent = true,
                           .why_not_module = ""}};
}

Descriptor describe(const VtraceSetting& /*setting*/) {
  return {.name = "vtrace",
          .make_learner = construct<VtraceSetting>,
          .check_round = check_steps_of<VtraceSetting>,
          .needs = {.cut_observations = true},
          .capabilities = {.why_not_on_tensors = "", .images = true, .recurrent = true, .why_not_module = ""}};
}

}  // namespace prl
