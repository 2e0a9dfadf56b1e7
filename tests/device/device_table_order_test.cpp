// The table kernels in the least favourable order that a GPU may give them: no thread sees another's update of its launch.
#include <cstdint>
#include <vector>

#include "algorithms/tabular/table_presets.hpp"
#include "device/learning/table_training.hpp"
#include "device/platform/host_place.hpp"
#include "envs/tabular/episode_returns.hpp"
#include "envs/tabular/optimal_values.hpp"
#include "envs/tabular/registry.hpp"
#include "tests/support/bellman_equation.hpp"
#include "tests/support/catch2.hpp"

namespace {

// Updates wait for the end of their launch. They are then applied one after the other, as atomic ones are.
struct DelayedCells : prl::PlainCells {
  struct Move {
    double* cell = nullptr;
    double target = 0.0;
    double step_size = 0.0;
  };

  static std::vector<Move>& waiting() {
    static std::vector<Move> moves;
    return moves;
  }
  static void move(double& cell, double target, double step_size) { waiting().push_back({&cell, target, step_size}); }
  static std::uint32_t count(std::uint32_t& visits) { return prl::count_visit<prl::PlainCells>(visits); }
  static void end_launch() {
    for (const Move& move : waiting()) prl::move_cell<prl::PlainCells>(*move.cell, move.target, move.step_size);
    waiting().clear();
  }
};

std::vector<double> learn_from_old_values(const prl::TransitionTable& table, const prl::TableTrainingSetting& setting,
                                          std::uint64_t launches) {
  prl::TableTraining<prl::HostPlace, DelayedCells> run(table, setting, {}, prl::ThreadOrder::kForwards);
  for (std::uint64_t launch = 0; launch < launches; ++launch) {
    run.step(launch * setting.threads, (launch + 1) * setting.threads);
    DelayedCells::end_launch();
  }
  return run.values();
}

}  // namespace

TEST_CASE("A launch that reads only old values is one sweep of value iteration") {
  const prl::TransitionTable table = prl::transition_table("CliffWalking-v1");
  // So many samples meet every pair in every launch.
  const prl::TableTrainingSetting setting{.kernel = prl::TableKernel::kModel,
                                          .threads = 8192,
                                          .bootstrap = {table.actions(), 0.9, 1},
                                          .epsilon = {},
                                          .walk = {}};
  std::vector<double> expected(table.pairs());
  for (int sweep = 0; sweep < 5; ++sweep) {
    const std::vector<double> before = expected;
    for (int state = 0; state < table.states(); ++state) {
      for (int action = 0; action < table.actions(); ++action) {
        expected[table.pair(state, action)] = prl::bellman_right_side(table, 0.9, 1, before, state, action);
      }
    }
  }
  const std::vector<std::uint8_t> all(table.pairs(), 1);
  CHECK(prl::largest_error(learn_from_old_values(table, setting, 5), expected, all) < 1e-12);
}

TEST_CASE("Samples of the model approach the optimum from old values") {
  const prl::TransitionTable table = prl::transition_table("FrozenLake-v1");
  const std::vector<double> optimum = prl::optimal_values(table, 0.99).q;
  const std::vector<std::uint8_t> all(table.pairs(), 1);
  const prl::TableTrainingSetting setting{.kernel = prl::TableKernel::kModel,
                                          .threads = 4096,
                                          .bootstrap = {table.actions(), 0.99, 1},
                                          .step_power = 0.6F,
                                          .epsilon = {},
                                          .walk = {}};
  const double early = prl::largest_error(learn_from_old_values(table, setting, 50), optimum, all);
  const double late = prl::largest_error(learn_from_old_values(table, setting, 500), optimum, all);
  CHECK(late < 0.05);
  CHECK(late < early / 2);
}

TEST_CASE("A GPU's default agents solve Taxi from old values with the tuned preset") {
  constexpr int kAgents = 1024;
  const prl::TablePreset& preset = *prl::find_table_preset(prl::kTunedTable);
  const prl::TransitionTable table = prl::transition_table("Taxi-v4");
  const int limit = prl::table_time_limit("Taxi-v4");
  for (const auto kernel : {prl::TableKernel::kQLearningAgents, prl::TableKernel::kSarsaAgents}) {
    const prl::TableTrainingSetting setting{
        .kernel = kernel,
        .threads = kAgents,
        .bootstrap = {table.actions(), 0.99, 1},
        .step_power = static_cast<float>(prl::parse_step_size(preset.step_size).exponent()),
        .epsilon = prl::parse_epsilon(prl::for_each_agent(preset.epsilon, static_cast<double>(preset.steps), kAgents)),
        .walk = {.episode_limit = limit}};
    const auto launches = static_cast<std::uint64_t>(preset.steps / kAgents);
    const std::vector<double> values = learn_from_old_values(table, setting, launches);
    const std::vector<float> q(values.begin(), values.end());
    CHECK(prl::greedy_return(table, q, limit) > 0.9 * prl::optimal_return(table, limit));
  }
}
