// DQN with parallel actors. Epsilon-greedy actor threads fill a replay buffer, from which one learner samples:
//
//   y = r + gamma max_a' Q(s', a'; theta_target),     L = mean (y - Q(s, a; theta))^2,     theta <- Adam(theta, grad L)
//
// y is r alone after a terminal state, and theta_target <- theta every C updates. Source: Mnih et al., "Human-level
// control through deep reinforcement learning" (Nature 518, 2015), algorithm 1, with Adam in place of RMSProp.
//
// build/dqn_from_parts ends with the parameters of
//
//   prl train --env CartPole-v1 --algorithm dqn --preset d1-repaired --envs 8 --rounds 150
#include <algorithm>
#include <atomic>
#include <cstdio>
#include <exception>
#include <vector>

#include "algorithms/dqn/dqn_loss.hpp"
#include "algorithms/networks/flat_network.hpp"
#include "algorithms/networks/initialisation.hpp"
#include "algorithms/optimisers/adam.hpp"
#include "algorithms/replay/n_step_assembler.hpp"
#include "algorithms/replay/replay_buffer.hpp"
#include "core/numerics/digest.hpp"
#include "envs/registry.hpp"
#include "examples/progress.hpp"
#include "parallel/collect/thread_collector.hpp"

namespace {

using Floats = prl::AlignedBuffer<float>;

constexpr int kActors = 4;
constexpr int kEnvironments = 8;
constexpr int kSteps = 32;  // Each environment takes this many steps in a round.
constexpr int kRounds = 150;
constexpr int kReplayCapacity = 100'000;
constexpr int kLearningStarts = 1000;  // The first update waits for this many environment steps.
constexpr int kBatch = 64;
constexpr int kTargetInterval = 500;  // The target network is refreshed after this many updates.
constexpr float kGamma = 0.99F;
constexpr float kLearningRate = 1e-3F;
constexpr prl::DqnLossSetting kLoss{.loss = prl::TdLoss::kSquared, .double_q = false};
constexpr std::uint64_t kSeed = 1;

// 1. Rollouts become transitions (s, a, r, s'). An environment's assembler holds each step back until s' is known.
void store(const prl::SegmentView& rollouts, std::vector<prl::NStepAssembler>& assemblers, prl::ReplayBuffer& replay) {
  const int observation_size = rollouts.layout().observation_size;
  for (int t = 0; t < kSteps; ++t) {
    for (int index = 0; index < kEnvironments; ++index) {
      const prl::TrajectoryView rollout = rollouts.trajectory(index);
      // An episode that the time limit truncates still bootstraps from its last observation. A rollout is shorter than
      // the limit, so it has at most one such observation, which comes first among its cut observations.
      const prl::EnvironmentStep step{.observation = rollout.observations + t * observation_size,
                                      .action = rollout.actions + t,
                                      .reward = rollout.rewards[t],
                                      .ends = rollout.ends[t],
                                      .final_observation = rollout.cut_observations};
      prl::NStepAssembler& assembler = assemblers[static_cast<std::size_t>(index)];
      assembler.take(step, [&](const prl::Transition& transition) { replay.add(transition); });
    }
  }
}

void train() {
  // 2. The environment, and a Q network with one hidden layer.
  const prl::EnvironmentEntry& environment = *prl::find_environment("CartPole-v1");
  const prl::NetworkLayout layout(environment.info().fitted({.hidden = {64}, .activation = prl::Activation::kRelu}));
  const prl::NetworkSpec& spec = layout.spec;

  // 3. The actors read theta where the learner writes it. Their epsilon falls linearly over the first steps.
  const prl::ExplorationSetting epsilon_greedy{.kind = prl::Exploration::kScheduled,
                                               .epsilon_start = 1.0F,
                                               .epsilon_end = 0.05F,
                                               .decay_steps = 10'000,
                                               .environments = kEnvironments};
  const int cuts = prl::most_cuts(kSteps, environment.info().time_limit);
  const prl::CollectionPlan plan{
      .workers = kActors,
      .environments = kEnvironments,
      .parameter_count = layout.parameter_count,
      .layout = {.steps = kSteps, .observation_size = spec.observation_size, .action_size = 1, .cut_rows = cuts}};
  prl::ThreadCollector actors(
      plan, environment.actors({.layout = layout, .seed = kSeed, .step_cost = {}, .exploration = epsilon_greedy}));
  const std::span<float> theta = actors.parameters();
  prl::initialise_parameters(layout, kSeed, theta);

  // 4. The learner's replay buffer, target network, optimiser and buffers. Only a dueling network would use `values`.
  prl::ReplayBuffer replay(spec, kReplayCapacity);
  std::vector<prl::NStepAssembler> assemblers;
  assemblers.reserve(kEnvironments);
  for (int index = 0; index < kEnvironments; ++index) assemblers.emplace_back(spec, /*n=*/1, kGamma);
  Floats theta_target(theta.size());
  std::ranges::copy(theta, theta_target.data());
  prl::FlatNetwork network(layout, kBatch);
  prl::Adam adam(theta.size(), {.epsilon = 1e-8F});
  std::vector<int> slots(kBatch);
  prl::TransitionColumns batch(spec, kBatch);
  Floats q(prl::area(kBatch, spec.head_size));
  Floats d_q(q.size());
  Floats values(kBatch);
  Floats d_values(kBatch);
  Floats targets(kBatch);
  Floats td_errors(kBatch);
  Floats gradient(theta.size());
  const prl::NetworkOutputs outputs{q.data(), values.data()};

  const std::atomic<bool> never_stop{false};
  Progress progress(kEnvironments, kRounds / 10);
  for (int round = 1; round <= kRounds; ++round) {
    // 5. Acting is the parallel part. collect() returns when every actor has finished its rollouts.
    actors.collect(never_stop);
    progress.add(actors.segment());
    store(actors.segment(), assemblers, replay);
    if (round * kEnvironments * kSteps < kLearningStarts) continue;

    // 6. The learner takes one update for each new environment step, on a batch that it samples uniformly.
    for (int update = 0; update < kEnvironments * kSteps; ++update) {
      prl::Rng rng(kSeed, prl::RandomPurpose::kReplay, 0, static_cast<std::uint64_t>(adam.updates()));
      replay.sample(rng, slots);
      replay.gather(slots, batch);

      // 7. The target network gives the TD targets y.
      network.forward(theta_target.data(), batch.next_observations.data(), kBatch, q.data(), values.data());
      prl::td_targets(spec, kLoss, kBatch, batch.rewards.data(), batch.discounts.data(), outputs, {}, targets.data());

      // 8. The online network takes a gradient step on the squared TD error.
      network.forward(theta.data(), batch.observations.data(), kBatch, q.data(), values.data());
      const prl::DqnRows rows{kBatch, kBatch, outputs, batch.actions.data(), targets.data()};
      prl::dqn_loss(spec, kLoss, rows, d_q.data(), d_values.data(), td_errors.data());
      network.backward(theta.data(), d_q.data(), d_values.data(), gradient.span());
      adam.step({0, theta.size()}, theta, gradient.span(), /*scale=*/1.0F, kLearningRate);
      adam.finish_update();
      if (adam.updates() % kTargetInterval == 0) std::ranges::copy(theta, theta_target.data());
    }
  }
  std::printf("digest: %s\n", prl::digest_of(theta).c_str());
}

}  // namespace

int main() {
  try {
    train();
    return 0;
  } catch (const std::exception& error) {
    std::fprintf(stderr, "%s\n", error.what());
    return 1;
  }
}
