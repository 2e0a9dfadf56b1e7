#include "runner/config/run_configuration.hpp"

#include <algorithm>

#include "envs/registry.hpp"

namespace prl {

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
  const ModeDescriptor mode = mode_of(c);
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

}  // namespace prl
