#include "algorithms/descriptor.hpp"
#include "algorithms/dqn/dqn.hpp"

namespace prl {
namespace {

void check_replay(const RuleSetting& setting, const RoundShape& round) {
  check_round(std::get<DqnSetting>(setting), round.environments, round.shards);
}

void divide(RuleSetting& setting, int workers) {
  int& starts = std::get<DqnSetting>(setting).learning_starts;
  starts = (starts + workers - 1) / workers;
}

}  // namespace

Descriptor describe(const DqnSetting& setting) {
  ExplorationSetting exploration = setting.exploration;
  exploration.dueling = setting.loss.dueling;
  const char* const target = "--target-interval 0 updates the target network when workers synchronise";
  return {
      .name = "dqn",
      .make_learner = construct_learner<DqnLearner, DqnSetting>,
      .check_round = check_replay,
      .divide = divide,
      .needs = {.cut_observations = true, .action_values = wants_action_values(setting), .continued_segments = true},
      .exploration = exploration,
      .capabilities = {.why_not_multi_discrete = "it needs Discrete actions, and these are MultiDiscrete",
                       .why_not_continuous = "it maximises over discrete actions",
                       .why_not_shared_parameters = "every worker would have a replay and a target network of its own",
                       .needs_synchronisation = setting.target_interval == 0 ? target : "",
                       .why_not_on_tensors = "",
                       .takes_single_rollouts = true,
                       .images = true,
                       .why_not_value = setting.loss.dueling ? "" : "dqn has a value only with --dueling true",
                       .why_not_module = ""}};
}

}  // namespace prl
