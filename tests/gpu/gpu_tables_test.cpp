// The launches that train a Q table (device/learning/table_steps.hpp), against the CPU's and against the exact values.
#include <cmath>
#include <cstdint>
#include <memory>
#include <numeric>
#include <vector>

#include "core/numerics/larger.hpp"
#include "device/learning/table_training_run.hpp"
#include "envs/tabular/optimal_values.hpp"
#include "envs/tabular/random_mdp.hpp"
#include "envs/tabular/registry.hpp"
#include "envs/tabular/table_policy_values.hpp"
#include "tests/gpu/place.hpp"
#include "tests/support/catch2.hpp"

namespace {

using prl::TableKernel;
using prl::TransitionTable;
using prl::test::kernels_have_gpu;

constexpr double kGamma = 0.8;
constexpr std::uint64_t kSeed = 11;
constexpr auto kKernels = {TableKernel::kQLearningAgents, TableKernel::kSarsaAgents, TableKernel::kModel,
                           TableKernel::kPool};

prl::TableTrainingSetting setting_of(const TransitionTable& table, TableKernel kernel, std::uint32_t threads,
                                     double epsilon) {
  return {.kernel = kernel,
          .threads = threads,
          .bootstrap = {table.actions(), kGamma, 1},
          .step_power = 0.7F,
          .epsilon = {epsilon, epsilon, 1.0},
          .walk = {.episode_limit = 20},
          .seed = kSeed};
}

std::unique_ptr<prl::TableTrainingRun> start(const TransitionTable& table, const prl::TableTrainingSetting& setting,
                                             bool on_gpu) {
  std::vector<prl::TabularTransition> pool(setting.kernel == TableKernel::kPool ? 100'000 : 0);
  const prl::ModelSource model(table, ~kSeed);
  for (std::size_t i = 0; i < pool.size(); ++i) pool[i] = model(i);
  if (on_gpu) return prl::table_training_on_device(table, setting, pool);
  return prl::table_training_on_host(table, setting, pool);
}

// Launches of one step have a fixed order. The tested run resumes the reference halfway.
void compare_single_steps(TableKernel kernel, std::uint64_t half) {
  CAPTURE(kernel);
  const TransitionTable table = prl::transition_table("Taxi-v4");
  const prl::TableTrainingSetting setting = setting_of(table, kernel, 3, 0.3);
  const auto expected = start(table, setting, false);
  const auto seen = start(table, setting, kernels_have_gpu());
  CHECK((seen->agents() == expected->agents()));

  expected->step(0, half);
  seen->restore(expected->values().data(), expected->visits().data(), expected->agents().data());
  expected->step(half, 2 * half);
  for (std::uint64_t step = half; step < 2 * half; ++step) seen->step(step, step + 1);
  CHECK((seen->values() == expected->values()));
  CHECK((seen->agents() == expected->agents()));
}

// With random actions, Q-learning approaches Q* and SARSA approaches the values of the random policy.
std::vector<double> limit_of(const TransitionTable& table, TableKernel kernel) {
  std::vector<double> optimum = prl::optimal_values(table, kGamma).q;
  if (kernel != TableKernel::kSarsaAgents) return optimum;
  return prl::policy_values(table, kGamma, prl::epsilon_greedy_policy(table, optimum, 1.0));
}

double largest_difference(const std::vector<double>& a, const std::vector<double>& b) {
  double largest = 0.0;
  for (std::size_t i = 0; i < a.size(); ++i) largest = prl::larger(largest, std::abs(a[i] - b[i]));
  return largest;
}

}  // namespace

TEST_CASE("Single steps of a table are bitwise those of the CPU, also after a resume", "[small]") {
  for (const TableKernel kernel : kKernels) compare_single_steps(kernel, 100);
}

TEST_CASE("A thousand threads on one table count every visit and approach the exact values") {
  constexpr std::uint64_t kSteps = 400'000;
  constexpr double kTolerance = 0.2;  // about 5 % of the largest value
  const TransitionTable table = prl::random_mdp({16, 4, 4, 3});
  for (const TableKernel kernel : kKernels) {
    CAPTURE(kernel);
    const auto run = start(table, setting_of(table, kernel, 1000, 1.0), kernels_have_gpu());
    run->step(0, kSteps);
    const std::vector<std::uint32_t> visits = run->visits();
    CHECK(std::accumulate(visits.begin(), visits.end(), std::uint64_t{0}) == kSteps);
    CHECK(largest_difference(run->values(), limit_of(table, kernel)) < kTolerance);
  }
}
