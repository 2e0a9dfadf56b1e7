// The right side of Bellman's equation for one pair, written apart from envs/tabular/optimal_values.cpp.
#pragma once

#include <algorithm>
#include <span>

#include "envs/tabular/transition_table.hpp"

namespace prl {

// The maximum is taken over the actions of the pair's own subset.
inline double bellman_right_side(const TransitionTable& table, double gamma, int subsets, std::span<const double> q,
                                 int state, int action) {
  const int width = table.actions() / subsets;
  const std::size_t pair = table.pair(state, action);
  double sum = 0.0;
  for (std::size_t i = table.first_outcome(pair); i < table.first_outcome(pair + 1); ++i) {
    const TableOutcome outcome = table.outcome(i);
    const auto row = q.subspan(table.pair(outcome.next_state, action / width * width), static_cast<std::size_t>(width));
    double target = outcome.reward;
    if (!outcome.terminated) target += gamma * std::ranges::max(row);
    sum += outcome.probability * target;
  }
  return sum;
}

}  // namespace prl
