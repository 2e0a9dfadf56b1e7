#include <algorithm>
#include <limits>

#include "algorithms/descriptor.hpp"
#include "algorithms/temporal_difference/td_learner.hpp"

namespace prl {
namespace {

template <typename Setting>
Descriptor describe_table(std::string_view name, const Setting& setting) {
  const EpsilonSchedule epsilon = parse_epsilon(setting.epsilon);
  const double decay_steps = std::min<double>(epsilon.steps, std::numeric_limits<int>::max());
  const char* const needs_discrete = "a table has a column for each Discrete action";
  return {.name = name,
          .make_learner = construct_learner<TdLearner, Setting>,
          .needs = {.cut_observations = true, .continued_segments = true},
          .exploration = {.kind = Exploration::kScheduled,
                          .epsilon_start = static_cast<float>(epsilon.from),
                          .epsilon_end = static_cast<float>(epsilon.to),
                          .decay_steps = static_cast<int>(decay_steps)},
          .capabilities = {.why_not_multi_discrete = needs_discrete,
                           .why_not_continuous = needs_discrete,
                           .takes_single_rollouts = true,
                           .why_not_module = "it learns a table",
                           .table = true}};
}

}  // namespace

std::vector<SettingField> fields_of(TdSetting& setting) {
  return {number_field("gamma", setting.gamma, 0.0, 1.0, "discount"),
          schedule_field("step_size", setting.step_size, "a constant, or power:W for 1/n^W at a pair's nth visit"),
          schedule_field("epsilon", setting.epsilon,
                         "a constant, or linear:A:B:STEPS by the run's steps, which may be a share like 50%")};
}

Descriptor describe(const TdQLearningSetting& setting) { return describe_table("q-learning", setting); }

Descriptor describe(const TdSarsaSetting& setting) { return describe_table("sarsa", setting); }

}  // namespace prl
