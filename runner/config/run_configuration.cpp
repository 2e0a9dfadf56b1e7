#include "runner/config/run_configuration.hpp"

#include <algorithm>

#include "envs/registry.hpp"
#include "runner/config/sync_methods.hpp"
#include "runner/config/tabular_configuration.hpp"

namespace prl {
namespace {

template <typename Names, typename Enumeration>
std::string name_in(const Names& names, Enumeration value) {
  return std::string(names.at(static_cast<std::size_t>(value)));
}

}  // namespace

bool RunConfiguration::pays_step_cost(long round) const {
  const long counted = round - warmup_rounds + 1;
  if (counted < 1) return false;
  return cost_rounds.empty() || std::binary_search(cost_rounds.begin(), cost_rounds.end(), counted);
}

bool RunConfiguration::evaluates_after(long round) const {
  const long counted = round - warmup_rounds + 1;
  if (evaluation.every_rounds <= 0 || counted < 1) return false;
  return counted % evaluation.every_rounds == 0 || counted == rounds_to_run();
}

const EnvironmentEntry& environment_of(const RunConfiguration& c) {
  return c.opened_environment != nullptr ? *c.opened_environment : *find_environment(c.environment);
}

SegmentLayout segment_layout(const RunConfiguration& c) {
  SegmentLayout layout{c.steps_per_environment(), c.network.step_observation_size(), c.network.step_action_size()};
  layout.recurrent_size = c.network.state_size();
  layout.agents = std::max(1, c.network.agents);
  const EnvironmentInfo info = environment_of(c).info();
  if (needs_of(c.rule).cut_observations) {
    layout.cut_rows = most_cuts(layout.steps, info.truncates_anywhere ? 0 : info.time_limit);
  }
  layout.action_values = needs_of(c.rule).action_values;
  layout.whole_episodes = c.episodes_per_round() > 0;
  const ModeDescriptor& mode = c.mode;
  const bool moves = c.balance == Balance::kSpeed || c.auto_workers;
  const bool keeps = !c.checkpoint.file.empty() && !mode.loses_episodes;
  if ((moves || keeps) && !layout.whole_episodes) {
    layout.state_bytes = info.state_bytes;
  }
  layout.notes_restarts = mode.asynchronous && is_hosted(c.environment);
  return layout;
}

bool samples_actions(const RunConfiguration& c) {
  return exploration_of(c.rule, c.environments).kind == Exploration::kSampled;
}

std::string name_of(CollectMode mode) { return name_in(kCollectNames, mode); }
std::string name_of(GpuKernels kernels) { return name_in(kKernelNames, kernels); }
std::string name_of(InferencePlace place) { return name_in(kInferenceNames, place); }
std::string name_of(Agreement agreement) {
  return std::string(agreement_names().at(static_cast<std::size_t>(agreement)));
}
std::string name_of(AllReduce all_reduce) { return name_in(kAllReduceNames, all_reduce); }
std::string name_of(Broadcast broadcast) { return name_in(kBroadcastNames, broadcast); }
std::string name_of(ServerTakes takes) { return name_in(kServerTakesNames, takes); }
std::string name_of(Schedule schedule) {
  constexpr std::array kInRecords = {"lock-step", "pipelined", "free-running"};
  return kInRecords.at(static_cast<std::size_t>(schedule));
}
std::string term_of(Schedule schedule) { return name_in(kScheduleTerms, schedule); }
std::string name_of(AverageSharing averages) { return name_in(kAveragesNames, averages); }
std::string name_of(Balance balance) { return name_in(kBalanceNames, balance); }
std::string name_of(Experience experience) { return name_in(kExperienceNames, experience); }
std::string name_of(TableAgreement agreement) { return name_in(kTableAgreementNames, agreement); }
std::string name_of(TabularRule rule) { return rule == TabularRule::kQLearning ? "q-learning" : "sarsa"; }

std::vector<std::string_view> tabular_rule_names() { return {"q-learning", "sarsa"}; }

bool is_table_algorithm(std::string_view algorithm) { return std::ranges::count(tabular_rule_names(), algorithm) > 0; }

}  // namespace prl
