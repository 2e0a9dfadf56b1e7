// PPO from the suite's parts, top-down: serially, then with rollout processes and threads. docs/architecture.md walks through it.
//
//   build/ppo_from_parts
//
// All three runs end with the parameters of
//
//   prl train --env CartPole-v1 --preset fast --rounds 10
#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <exception>
#include <numeric>
#include <string>
#include <vector>

#include "algorithms/networks/initialisation.hpp"
#include "algorithms/ppo/ppo.hpp"
#include "algorithms/registry.hpp"
#include "core/numerics/digest.hpp"
#include "core/rollouts/episode_returns.hpp"
#include "envs/registry.hpp"
#include "parallel/collect/process_collector.hpp"
#include "parallel/collect/serial_collector.hpp"
#include "parallel/collect/thread_collector.hpp"

namespace {

constexpr const char* kEnvironment = "CartPole-v1";
constexpr int kEnvironments = 16;
constexpr int kRounds = 10;
constexpr std::uint64_t kSeed = 1;

// 1. The problem: an environment, and a preset whose network gets the environment's sizes.
prl::RulePreset fast_preset(const prl::EnvironmentEntry& environment) {
  for (prl::RulePreset preset : prl::presets_of("ppo", kEnvironment)) {
    preset.network = environment.info().fitted(preset.network);
    if (preset.name == "fast") return preset;
  }
  throw std::logic_error("PPO has no preset fast");
}

// 2. Learning. A data-parallel mode would add up the gradients of several learners between the two halves of an update.
void learn(prl::Learner& learner, const prl::SegmentView& round) {
  learner.ingest(round);  // advantages by GAE, and the order of the minibatches
  for (int update = 0; update < learner.updates_due(); ++update) {
    learner.compute_gradient(update, 0);  // forward, the clipped objective, backward
    const std::span<const float> gradient = learner.gradient(0);
    learner.apply_gradient({0, gradient.size()}, gradient, prl::square_sum(gradient));  // clipping, Adam
    learner.finish_update();
  }
  learner.finish_round();  // anneals the learning rate
}

// 3. A run. Its parallel mode is the collector's type, and nothing else. Returns the digest of the last parameters.
template <typename Collector>
std::string train(int workers) {
  const prl::EnvironmentEntry& environment = *prl::find_environment(kEnvironment);
  const prl::RulePreset preset = fast_preset(environment);
  const prl::NetworkLayout network(preset.network);
  const int steps = preset.steps_per_round / kEnvironments;

  // 4. The collector gives each worker an actor, which is some of the environments and a policy. Random numbers belong to
  // environments, so it does not matter which worker has which.
  const prl::CollectionPlan plan{.workers = workers,
                                 .environments = kEnvironments,
                                 .parameter_count = network.parameter_count,
                                 .layout = {steps, network.spec.observation_size, network.spec.action_size()}};
  Collector collector(plan, environment.actors({.layout = network, .seed = kSeed, .step_cost = {}}));

  // All weights lie in one flat buffer of the collector's, which the learner writes and the workers read.
  prl::initialise_parameters(network, kSeed, collector.parameters());
  prl::AlignedBuffer<float> gradient(network.parameter_count);
  prl::PpoLearner learner(
      network, std::get<prl::PpoSetting>(preset.setting),
      {.shards = {}, .environments = kEnvironments, .steps = steps, .seed = kSeed, .total_rounds = kRounds},
      {collector.parameters(), {gradient.span()}});

  // 5. The rounds. collect() returns when all workers have finished, which makes them synchronous.
  const std::atomic<bool> never_stop{false};
  prl::EpisodeReturns episodes(kEnvironments);
  for (int number = 1; number <= kRounds; ++number) {
    collector.collect(never_stop);
    learn(learner, collector.segment());
    const std::vector<double>& returns = episodes.finish(collector.segment());
    const double sum = std::accumulate(returns.begin(), returns.end(), 0.0);
    fmt::print("  round {:2}: {:3} episodes, mean return {:.1f}\n", number, returns.size(),
               sum / static_cast<double>(std::max<std::size_t>(1, returns.size())));
  }
  fmt::print("  {} bytes of rollouts came from other workers\n",
             collector.ledger().of(prl::Purpose::kTrajectories).bytes);
  return prl::digest_of(collector.parameters());
}

}  // namespace

int main() {
  try {
    fmt::print("serial: {}\n", train<prl::SerialCollector>(1));
    // Processes come first, since a program that has started threads cannot fork safely.
    fmt::print("4 processes: {}\n", train<prl::ProcessCollector>(4));
    fmt::print("4 threads: {}\n", train<prl::ThreadCollector>(4));
    return 0;
  } catch (const std::exception& error) {
    std::fputs(error.what(), stderr);
    return 1;
  }
}
