// Serial learning on a table of Q-values: an update by a drawn transition, and an agent's step.
#pragma once

#include <cstdint>
#include <vector>

#include "algorithms/tabular/table_learners.hpp"
#include "algorithms/tabular/tabular_agent.hpp"
#include "envs/tabular/random_mdp.hpp"

namespace prl {

inline constexpr double kTableGamma = 0.95;

inline TransitionTable random_table(int states) {
  return random_mdp({.states = states, .actions = 8, .branching = 4, .seed = 1});
}

inline TabularAgentSetting agent_setting(TabularRule rule, int episode_limit) {
  TabularAgentSetting setting;
  setting.rule = rule;
  setting.gamma = kTableGamma;
  setting.walk.episode_limit = episode_limit;
  return setting;
}

template <typename Source, typename Cells>
class TableUpdateLoop {
 public:
  TableUpdateLoop(const TransitionTable& table, const Source& source)
      : q_(table.pairs()),
        visits_(table.pairs()),
        learner_(source, {table.actions(), kTableGamma, 1}, StepSize::power(0.8), q_, visits_) {}

  void update(std::uint64_t transition) { learner_(transition); }

 private:
  std::vector<double> q_;
  std::vector<std::uint32_t> visits_;
  DirectLearner<Source, Cells> learner_;
};

template <typename Cells>
class TableAgentLoop {
 public:
  // `table` must outlive the loop.
  TableAgentLoop(const TransitionTable& table, const TabularAgentSetting& setting)
      : q_(table.pairs()), visits_(table.pairs()), agent_(table, setting, q_, visits_, 0) {}

  auto once() { return agent_.step(); }

 private:
  std::vector<double> q_;
  std::vector<std::uint32_t> visits_;
  TabularAgent<TransitionTable, Cells> agent_;
};

}  // namespace prl
