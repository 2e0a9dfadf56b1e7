// PPO from the suite's parts, top-down: first serially, then with rollout threads. docs/architecture.md walks through it.
//
//   build/ppo_from_parts
//
// Both runs end with the parameters of
//
//   prl train --env CartPole-v1 --preset fast --rounds 10
#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <exception>
#include <memory>
#include <numeric>
#include <string>
#include <thread>
#include <vector>

#include "algorithms/networks/initialisation.hpp"
#include "algorithms/ppo/ppo.hpp"
#include "algorithms/registry.hpp"
#include "core/rollouts/episode_returns.hpp"
#include "envs/registry.hpp"
#include "runner/trainers/training_run.hpp"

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

// 2. A rollout worker has some of the environments and a policy, and writes its part of the round.
struct Worker {
  std::unique_ptr<prl::Actor> actor;
  prl::SegmentView part;

  void collect(const float* parameters) const {
    const std::atomic<bool> never_stop{false};
    actor->collect(parameters, part, never_stop);
  }
};

// Random numbers belong to environments, so it does not matter which worker has which.
std::vector<Worker> make_workers(int count, const prl::ActorFactory& make_actor, const prl::SegmentView& round) {
  std::vector<Worker> workers;
  workers.reserve(static_cast<std::size_t>(count));
  const int each = kEnvironments / count;
  for (int first = 0; first < kEnvironments; first += each) {
    workers.push_back({make_actor(first, each), round.part(first, each)});
  }
  return workers;
}

// 3. Collecting is the only step that the two runs do differently. Parts do not overlap, so no lock is needed.
void collect(const std::vector<Worker>& workers, const float* parameters) {
  std::vector<std::jthread> others;
  for (std::size_t w = 1; w < workers.size(); ++w) {
    others.emplace_back([&worker = workers[w], parameters] { worker.collect(parameters); });
  }
  workers.front().collect(parameters);
}  // The threads are joined here: this is what makes the round synchronous.

// 4. Learning. A data-parallel mode would add up the gradients of several learners between the two halves of an update.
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

// 5. A run. Returns the digest of its last parameters.
std::string train(int worker_count) {
  const prl::EnvironmentEntry& environment = *prl::find_environment(kEnvironment);
  const prl::RulePreset preset = fast_preset(environment);
  const int steps = preset.steps_per_round / kEnvironments;

  // All weights lie in one flat buffer, which the learner writes and the workers read.
  const prl::NetworkLayout network(preset.network);
  prl::AlignedBuffer<float> parameters(network.parameter_count);
  prl::AlignedBuffer<float> gradient(network.parameter_count);
  prl::initialise_parameters(network, kSeed, parameters.span());

  // A round's rollouts are one block of bytes an environment.
  const prl::SegmentLayout rollout{steps, network.spec.step_observation_size(), network.spec.step_action_size()};
  prl::AlignedBuffer<std::byte> blocks(rollout.block_bytes() * kEnvironments);
  const prl::SegmentView round(rollout, blocks.data(), 0, kEnvironments);

  const std::vector<Worker> workers =
      make_workers(worker_count, environment.actors({.layout = network, .seed = kSeed, .step_cost = {}}), round);
  prl::PpoLearner learner(
      network, std::get<prl::PpoSetting>(preset.setting),
      {.shards = {}, .environments = kEnvironments, .steps = steps, .seed = kSeed, .total_rounds = kRounds},
      {parameters.span(), {gradient.span()}});

  prl::EpisodeReturns episodes(kEnvironments);
  for (int number = 1; number <= kRounds; ++number) {
    collect(workers, parameters.data());
    learn(learner, round);
    const std::vector<double>& returns = episodes.finish(round);
    const double sum = std::accumulate(returns.begin(), returns.end(), 0.0);
    fmt::print("  round {:2}: {:3} episodes, mean return {:.1f}\n", number, returns.size(),
               sum / static_cast<double>(std::max<std::size_t>(1, returns.size())));
  }
  return prl::digest_of(parameters.span());
}

}  // namespace

int main() {
  try {
    fmt::print("serial: {}\n", train(1));
    fmt::print("4 threads: {}\n", train(4));
    return 0;
  } catch (const std::exception& error) {
    std::fputs(error.what(), stderr);
    return 1;
  }
}
