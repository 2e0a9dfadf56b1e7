
#include <array>
#include <numeric>

#include "benchmarks/gpu/rows.hpp"
#include "device/learning/table_training_run.hpp"
#include "envs/tabular/optimal_values.hpp"
#include "envs/tabular/random_mdp.hpp"
#include "envs/tabular/registry.hpp"
#include "envs/tabular/table_policy_values.hpp"

namespace prl::gpu {
namespace {

constexpr double kGamma = 0.8;

struct NamedKernel {
  const char* name;
  TableKernel kernel;
};
constexpr std::array kKernels = {NamedKernel{"q_learning_agents", TableKernel::kQLearningAgents},
                                 NamedKernel{"sarsa_agents", TableKernel::kSarsaAgents},
                                 NamedKernel{"q_learning_model", TableKernel::kModel},
                                 NamedKernel{"q_learning_pool", TableKernel::kPool}};

std::unique_ptr<TableTrainingRun> start(const Place& place, const TransitionTable& table, TableKernel kernel,
                                        std::uint32_t threads, double epsilon) {
  const TableTrainingSetting setting{.kernel = kernel,
                                     .threads = threads,
                                     .bootstrap = {table.actions(), kGamma, 1},
                                     .step_power = 0.7F,
                                     .epsilon = {epsilon, epsilon, 1.0},
                                     .walk = {.episode_limit = 20},
                                     .seed = kSeed};
  std::vector<TabularTransition> pool(kernel == TableKernel::kPool ? 100'000 : 0);
  const ModelSource model(table, ~kSeed);
  for (std::size_t i = 0; i < pool.size(); ++i) pool[i] = model(i);
  return place.host ? table_training_on_host(table, setting, pool) : table_training_on_device(table, setting, pool);
}

double distance(const std::vector<double>& a, const std::vector<double>& b) {
  return largest_difference({a.begin(), a.end()}, {b.begin(), b.end()});
}

// Launches of one step have a fixed order. The device resumes the host's run halfway.
void check_in_order(const Place& place, Report& report, const NamedKernel& named) {
  constexpr std::uint64_t kHalf = 1000;
  const TransitionTable table = transition_table("Taxi-v4");
  const auto expected = start({.host = true}, table, named.kernel, 3, 0.3);
  const auto seen = start(place, table, named.kernel, 3, 0.3);
  const bool same_start = seen->agents() == expected->agents();
  expected->step(0, kHalf);
  seen->restore(expected->values().data(), expected->visits().data(), expected->agents().data());
  expected->step(kHalf, 2 * kHalf);
  for (std::uint64_t step = kHalf; step < 2 * kHalf; ++step) seen->step(step, step + 1);
  const bool same_end = seen->values() == expected->values() && seen->agents() == expected->agents();
  report.check(std::string(named.name) + "/in_order", same_start && same_end,
               distance(seen->values(), expected->values()));
}

// With random actions, Q-learning approaches Q* and SARSA approaches the values of the random policy.
void check_concurrent(const Place& place, Report& report, const NamedKernel& named) {
  constexpr std::uint64_t kSteps = 400'000;
  constexpr double kTolerance = 0.2;  // about 5 % of the largest value
  const TransitionTable table = random_mdp({16, 4, 4, 3});
  std::vector<double> exact = optimal_values(table, kGamma).q;
  if (named.kernel == TableKernel::kSarsaAgents) {
    exact = policy_values(table, kGamma, epsilon_greedy_policy(table, exact, 1.0));
  }
  const auto run = start(place, table, named.kernel, 1000, 1.0);
  run->step(0, kSteps);
  const std::vector<std::uint32_t> visits = run->visits();
  const bool counted_all = std::accumulate(visits.begin(), visits.end(), std::uint64_t{0}) == kSteps;
  const double error = distance(run->values(), exact);
  report.check(std::string(named.name) + "/concurrent", counted_all && error < kTolerance, error);
}

}  // namespace

void check_table_training(const Place& place, Report& report) {
  for (const NamedKernel& named : kKernels) {
    check_in_order(place, report, named);
    check_concurrent(place, report, named);
  }
}

void add_table_training(const Place& place, int states, std::vector<TimedRow>& rows) {
  const std::uint32_t threads = place.host ? 128 : 16'384;
  const std::uint64_t steps = std::uint64_t{32} * threads;
  for (const NamedKernel& named : kKernels) {
    const auto prepare = [=] {
      const std::shared_ptr run = start(place, random_mdp({states, 4, 4, 3}), named.kernel, threads, 0.1);
      return Launch{[=] { return run->step(0, steps); }};
    };
    const std::string name = std::string(named.name) + "/states:" + std::to_string(states);
    rows.push_back({name, "updates/s", static_cast<double>(steps), prepare});
  }
}

}  // namespace prl::gpu
