#include "algorithms/descriptor.hpp"
#include "algorithms/reinforce/reinforce.hpp"

namespace prl {

Descriptor describe(const ReinforceSetting& setting) {
  return {.name = "reinforce",
          .make_learner = construct_learner<ReinforceLearner, ReinforceSetting>,
          .check_round = check_steps_of<ReinforceSetting>,
          .divide = [](RuleSetting& own, int workers) { std::get<ReinforceSetting>(own).episodes /= workers; },
          .needs = {.episodes = setting.episodes},
          .capabilities = {.why_not_reset_steps = "its rounds are whole episodes, one after the other",
                           .why_not_value = setting.baseline ? "" : "reinforce has a value only with --baseline true",
                           .why_not_module = ""}};
}

}  // namespace prl
