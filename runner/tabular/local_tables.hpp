// A worker's own table, its copy of what it bootstraps from, and its own visits
// (algorithms/tabular/server_learners.hpp).
#pragma once

#include <cstdint>
#include <span>
#include <type_traits>
#include <vector>

#include "algorithms/tabular/server_learners.hpp"
#include "algorithms/tabular/tabular_agent.hpp"
#include "runner/tabular/tabular_parts.hpp"

namespace prl {

struct TableSpans {
  std::span<double> own;
  std::span<double> theta;
  std::span<std::uint32_t> visits;
};

struct LocalTables {
  explicit LocalTables(std::size_t pairs) : own(pairs, 0.0), theta(pairs, 0.0), visits(pairs, 0) {}

  TableSpans spans() { return {own, theta, visits}; }

  std::vector<double> own;
  std::vector<double> theta;
  std::vector<std::uint32_t> visits;
};

template <typename Source>
LocalLearner<Source> local_learner(const TabularParts& parts, const Source& source, const TableSpans& tables) {
  return {source, parts.bootstrap(), parts.configuration.setting.step_size, tables.theta, tables.own, tables.visits};
}

// The agents of a worker that has a table of its own, behind a parameter server or with gossip.
//
// They act epsilon-greedily on the worker's table theta_i and update it. Their targets come from theta, the table of
// the last synchronisation, as in algorithms/tabular/server_learners.hpp:
//
//   theta_i(s, a) <- (1 - alpha) theta_i(s, a) + alpha (r + gamma b),
//   Q-learning  b = max_a' theta(s', a')        SARSA  b = theta(s', a'), a' the action taken in s'
//
// Source: document D2, section 4.1, whose nodes each interact with an environment. It has no SARSA.

// Worker w of W has the agents w, w + W, w + 2 W and so on, which step in turn.
class LocalAgents {
 public:
  // `parts` and the tables must outlive the agents. They count their updates in the worker's entry of the storage.
  LocalAgents(const TabularParts& parts, const TableSpans& tables, int worker)
      : parts_(parts), updates_(parts.storage.counts[static_cast<std::size_t>(worker)].updates) {
    const TabularConfiguration& c = parts.configuration;
    for (int agent = worker; agent < c.agents; agent += c.workers) {
      agents_.emplace_back(parts.table, c.setting, tables.own, tables.visits, static_cast<std::uint32_t>(agent));
      agents_.back().bootstrap_from(tables.theta);
    }
    const std::uint64_t steps = parts.storage.steps[static_cast<std::size_t>(worker)].steps.load();
    if (steps > 0) replace_dead_worker(steps);
  }

  // Steps the next agent. An agent's random numbers follow its own steps, so the run's index is not needed.
  void operator()(std::uint64_t /*index*/) {
    pay_step_cost(parts_.configuration.step_cost, 1, parts_.stop);
    auto& agent = agents_[next_];
    const std::uint64_t updates_before = agent.updates();
    agent.step();
    RelaxedCells::store(updates_, updates_ + agent.updates() - updates_before);
    if (++next_ == agents_.size()) next_ = 0;
  }

  // The owner of `state` must be this worker, and is cleared: the agents of all workers share their items.
  void add_state(RunState& state) {
    state.add_value("next agent", next_);
    state.set_owner("");
    for (auto& agent : agents_) agent.add_state(state, static_cast<std::size_t>(parts_.configuration.agents));
  }

 private:
  void replace_dead_worker(std::uint64_t steps) {
    const std::uint64_t count = agents_.size();
    if (count == 0) return;
    for (std::uint64_t i = 0; i < count; ++i) agents_[i].stand_in_after((steps + count - 1 - i) / count);
    next_ = steps % count;
  }

  const TabularParts& parts_;
  std::uint64_t& updates_;
  std::vector<TabularAgent<TransitionTable, PlainCells>> agents_;
  std::uint64_t next_ = 0;
};

inline LocalAgents local_learner(const TabularParts& parts, const AgentSource& source, const TableSpans& tables) {
  return {parts, tables, source.worker};
}

// Every worker has its own agents, while all workers sample the same model or pool.
inline AgentSource source_of_worker(AgentSource /*source*/, int worker) { return {worker}; }

template <typename Source>
Source source_of_worker(Source source, int /*worker*/) {
  return source;
}

template <typename Source>
inline constexpr bool kHasAgents = std::is_same_v<Source, AgentSource>;

}  // namespace prl
