#include "envs/tabular/episode_returns.hpp"

#include <algorithm>
#include <limits>
#include <numeric>
#include <vector>

namespace prl {
namespace {

// The actions [first, last) that a policy may take in a state.
struct ActionRange {
  int first = 0;
  int last = 0;
};

bool can_terminate(const TransitionTable& table) {
  for (std::size_t i = 0; i < table.first_outcome(table.pairs()); ++i) {
    if (table.outcome(i).terminated) return true;
  }
  return false;
}

double best_value(const TransitionTable& table, int state, ActionRange actions, std::span<const double> later) {
  double best = -std::numeric_limits<double>::infinity();
  for (int action = actions.first; action < actions.last; ++action) {
    const std::size_t pair = table.pair(state, action);
    double value = 0.0;
    for (std::size_t i = table.first_outcome(pair); i < table.first_outcome(pair + 1); ++i) {
      const TableOutcome outcome = table.outcome(i);
      const double rest = outcome.terminated ? 0.0 : later[static_cast<std::size_t>(outcome.next_state)];
      value += outcome.probability * (outcome.reward + rest);
    }
    best = std::max(best, value);
  }
  return best;
}

double best_return(const TransitionTable& table, std::span<const ActionRange> actions, int horizon) {
  constexpr double kSameGain = 1e-10;
  const bool terminates = can_terminate(table);
  std::vector<double> values(actions.size());
  std::vector<double> later(actions.size());
  double gain_of_remaining_steps = 0.0;
  for (int steps = 1; steps <= horizon; ++steps) {
    values.swap(later);
    // The end of an episode is one more state, which gains nothing.
    double least_gain = terminates ? 0.0 : std::numeric_limits<double>::infinity();
    double most_gain = -least_gain;
    for (std::size_t state = 0; state < values.size(); ++state) {
      values[state] = best_value(table, static_cast<int>(state), actions[state], later);
      least_gain = std::min(least_gain, values[state] - later[state]);
      most_gain = std::max(most_gain, values[state] - later[state]);
    }
    // Once a further step gains the same in every state, so does each one after it.
    if (most_gain - least_gain < kSameGain) {
      gain_of_remaining_steps = least_gain * (horizon - steps);
      break;
    }
  }
  return std::inner_product(values.begin(), values.end(), table.start().begin(), gain_of_remaining_steps);
}

}  // namespace

double optimal_return(const TransitionTable& table, int horizon) {
  const std::vector<ActionRange> all(static_cast<std::size_t>(table.states()), {0, table.actions()});
  return best_return(table, all, horizon);
}

double greedy_return(const TransitionTable& table, std::span<const float> q, int horizon) {
  std::vector<ActionRange> greedy;
  for (int state = 0; state < table.states(); ++state) {
    const std::span<const float> row = q.subspan(table.pair(state, 0), static_cast<std::size_t>(table.actions()));
    const auto action = static_cast<int>(std::ranges::max_element(row) - row.begin());
    greedy.push_back({action, action + 1});
  }
  return best_return(table, greedy, horizon);
}

}  // namespace prl
