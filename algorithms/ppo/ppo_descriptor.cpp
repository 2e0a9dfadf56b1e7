#include "algorithms/descriptor.hpp"
#include "algorithms/ppo/ppo.hpp"

namespace prl {

Descriptor describe(const PpoSetting& setting) {
  const bool corrects = setting.lag_correction != LagCorrection::kNone;
  return {.name = "ppo",
          .make_learner = construct_learner<PpoLearner, PpoSetting>,
          .check_round = check_steps_of<PpoSetting>,
          .needs = {.cut_observations = corrects},
          .capabilities = {
              .why_not_on_tensors = corrects ? "the learners on the GPU correct no lag: omit --lag-correction" : "",
              .why_not_sde = why_not_sde(setting.backpropagation),
              .images = true,
              .splits_networks = setting.backpropagation == Backpropagation::kFlat,
              .minibatch = setting.minibatch,
              .recurrent = true,
              .why_not_module = ""}};
}

}  // namespace prl
