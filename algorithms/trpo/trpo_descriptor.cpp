// Preset `zoo` is RL Baselines3 Zoo's hyperparams/trpo.yml at commit 22e3ff2, over sb3-contrib's defaults.
#include <array>
#include <stdexcept>

#include "algorithms/descriptor.hpp"
#include "algorithms/trpo/trpo.hpp"

namespace prl {
namespace {

void check_minibatches(const RuleSetting& setting, const RoundShape& round) {
  const auto& trpo = std::get<TrpoSetting>(setting);
  check_round(PpoSetting{.loss = {}, .epochs = trpo.epochs, .minibatch = trpo.minibatch, .adam = {}}, round.steps,
              round.shards);
}

void fit_network(const RuleSetting& /*setting*/, NetworkSpec& network) {
  if (!network.shared_trunk) return;
  throw std::invalid_argument(
      "trpo's value updates would move a shared trunk out of the trust region: give --trunk separate");
}

}  // namespace

std::vector<SettingField> fields_of(TrpoSetting& setting) {
  TrpoSetting& s = setting;
  return {
      number_field("learning_rate", s.learning_rate, 0.0, 10.0, "learning rate"),
      truth_field("anneal_learning_rate", s.anneal_learning_rate, "decay the learning rate linearly to 0"),
      number_field("gamma", s.gamma, 0.0, 1.0, "discount"),
      number_field("gae_lambda", s.gae_lambda, 0.0, 1.0, "lambda of generalised advantage estimation"),
      number_field("target_kl", s.target_kl, 1e-8, 100.0, "bound on the mean KL divergence of a policy step"),
      {"cg_steps", &s.cg_steps, "most iterations of conjugate gradient", 1.0, 1e4},
      number_field("cg_damping", s.cg_damping, 0.0, 1e6, "added to the diagonal of the Fisher matrix"),
      {"line_search_steps", &s.line_search_steps, "most trials of the line search", 1.0, 1e4},
      number_field("line_search_shrink", s.line_search_shrink, 0.0, 1.0, "factor from one trial's step to the next"),
      count_field("epochs", s.epochs, "passes over a round's samples"),
      count_field("minibatch", s.minibatch, "samples per gradient step, all shards together"),
      truth_field("normalise_advantages", s.normalise_advantages, "standardise the advantages over the round")};
}

Descriptor describe(const TrpoSetting& /*setting*/) {
  return {.name = "trpo",
          .make_learner = construct_learner<TrpoLearner, TrpoSetting>,
          .check_round = check_minibatches,
          .fit_network = fit_network,
          .capabilities = {.why_not_shared_parameters = "conjugate gradient needs parameters that stay still",
                           .why_not_averaged = "an average of trust-region steps has no KL bound",
                           .why_not_compressed = "conjugate gradient and the line search need exact sums",
                           .why_not_partial_rounds = "its batch has a fixed size",
                           .why_not_sde = "",
                           .why_not_reset_steps = "its batch has a fixed size"}};
}

}  // namespace prl
