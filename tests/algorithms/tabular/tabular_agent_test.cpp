// What a tabular agent does by its own choice: how often it explores, and that SARSA learns from the action taken next.
#include <cmath>
#include <cstdint>
#include <vector>

#include "algorithms/tabular/tabular_agent.hpp"
#include "envs/tabular/registry.hpp"
#include "tests/support/catch2.hpp"

using namespace prl;

namespace {

struct Table {
  explicit Table(const TransitionTable& transitions) : q(transitions.pairs()), visits(transitions.pairs()) {}
  std::vector<double> q;
  std::vector<std::uint32_t> visits;
};

}  // namespace

TEST_CASE("an agent takes its greatest value but for the share of steps that its schedule explores") {
  constexpr int kDecaySteps = 20'000;
  constexpr double kValueOfBest = 1e6;  // which no update comes near to
  const TransitionTable transitions = transition_table("RandomMdp-S64-A8");
  const int actions = transitions.actions();
  const int best = 5;
  Table table(transitions);
  for (std::size_t pair = best; pair < table.q.size(); pair += static_cast<std::size_t>(actions)) {
    table.q[pair] = kValueOfBest;
  }
  TabularAgentSetting setting;
  setting.gamma = 0.0;
  setting.step_size = StepSize::constant(1e-9);
  setting.epsilon = parse_epsilon("linear:1:0:" + std::to_string(kDecaySteps));
  TabularAgent<TransitionTable, PlainCells> agent(transitions, setting, table.q, table.visits, 0);
  const auto share_of_best = [&](int steps) {
    int taken = 0;
    for (int step = 0; step < steps; ++step) taken += agent.step().action == best ? 1 : 0;
    return static_cast<double>(taken) / steps;
  };
  // Epsilon is 3/4 and 1/4 in the mean of the two halves; an exploring agent takes the best action as often as any.
  constexpr double kFiveDeviations = 5.0 * 0.5 / 100.0;
  const double by_chance = 1.0 / actions;
  CHECK(std::abs(share_of_best(kDecaySteps / 2) - (0.25 + 0.75 * by_chance)) < kFiveDeviations);
  CHECK(std::abs(share_of_best(kDecaySteps / 2) - (0.75 + 0.25 * by_chance)) < kFiveDeviations);
  agent.step();  // whose action was chosen before the last one ended
  CHECK(share_of_best(1000) == 1.0);
}

TEST_CASE("SARSA bootstraps from the action that it takes next") {
  constexpr int kSteps = 5000;
  const TransitionTable transitions = transition_table("RandomMdp-S64-A8");
  Table table(transitions);
  TabularAgentSetting setting;
  setting.rule = TabularRule::kSarsa;
  setting.step_size = StepSize::constant(1.0);
  setting.epsilon = parse_epsilon("constant:0.5");
  TabularAgent<TransitionTable, PlainCells> agent(transitions, setting, table.q, table.visits, 0);
  const auto index = [&](int state, int action) { return pair_index(transitions.actions(), state, action); };
  std::vector<double> before = table.q;
  TabularTransition transition = agent.step();
  int wrong = 0;
  for (int step = 0; step < kSteps; ++step) {
    const double learned = table.q[index(transition.state, transition.action)];
    const std::vector<double> after = table.q;
    const TabularTransition next = agent.step();
    if (transition.end == 0) {
      const double bootstrap = before[index(transition.next_state, next.action)];
      if (std::abs(learned - (transition.reward + setting.gamma * bootstrap)) > 1e-12) ++wrong;
    }
    before = after;
    transition = next;
  }
  CHECK(wrong == 0);
}
