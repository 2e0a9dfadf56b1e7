// A3C, the asynchronous advantage actor-critic. Every worker thread repeats this, without a lock and without waiting:
//
//   theta' <- theta,     take n steps with theta',     R_t = r_t + gamma R_{t+1}, which starts from V(s_n; theta')
//   L = mean [ -(R_t - V(s_t)) log pi(a_t|s_t) + c_v (R_t - V(s_t))^2 - c_e entropy ]
//   g = grad L at theta',     theta <- RMSProp(theta, g min(1, g_max / ||g||))
//
// The advantage R_t - V(s_t) of the first term is a constant, and the gradient's norm is clipped to g_max. Source:
// Mnih et al., "Asynchronous methods for deep reinforcement learning" (ICML 2016), algorithm S3, with shared RMSProp.
// Here a worker has four environments.
//
// build/a3c_from_parts [WORKERS] has four workers by default. They race, so no two runs are alike. With one worker
// it ends with the parameters of
//
//   prl train --env CartPole-v1 --algorithm a2c --preset paper --hidden 64,64 --trunk separate --activation tanh
//             --collect threads --workers 1 --schedule async --agreement hogwild
//             --envs 4 --steps-per-round 80 --rounds 1500
#include <algorithm>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <future>
#include <stdexcept>
#include <vector>

#include "algorithms/actor_critic/actor_critic_loss.hpp"
#include "algorithms/networks/flat_network.hpp"
#include "algorithms/networks/initialisation.hpp"
#include "algorithms/optimisers/gradient_step.hpp"
#include "algorithms/optimisers/rmsprop.hpp"
#include "algorithms/returns/generalised_advantage.hpp"
#include "core/numerics/digest.hpp"
#include "envs/registry.hpp"
#include "examples/progress.hpp"
#include "parallel/agree/hogwild_parameters.hpp"

namespace {

using Floats = prl::AlignedBuffer<float>;

constexpr int kEnvironments = 4;  // Each worker has this many environments.
constexpr int kSteps = 20;        // A rollout has n steps.
constexpr int kBatch = kEnvironments * kSteps;
constexpr int kUpdates = 1500;  // All workers together take this many updates.
constexpr float kGamma = 0.99F;
constexpr float kLearningRate = 7e-4F;
constexpr float kMaxGradientNorm = 0.5F;
constexpr prl::ActorCriticLossSetting kLoss{.value_coefficient = 0.5F, .entropy_coefficient = 0.01F};
constexpr std::uint64_t kSeed = 1;

void work(int worker, const prl::NetworkLayout& layout, const prl::ActorFactory& make_actor,
          prl::HogwildParameters& theta, std::atomic<int>& updates_begun) {
  // 1. A worker has its own environments, its copy theta' and its gradient. Its optimiser steps the shared theta.
  const int observation_size = layout.spec.observation_size;
  const std::unique_ptr<prl::Actor> actor = make_actor(worker * kEnvironments, kEnvironments);
  const prl::SegmentLayout shape{.steps = kSteps, .observation_size = observation_size, .action_size = 1};
  prl::AlignedBuffer<std::byte> memory(kEnvironments * shape.block_bytes());
  const prl::SegmentView rollouts(shape, memory.data(), worker * kEnvironments, kEnvironments);
  prl::FlatNetwork network(layout, kBatch);
  prl::RmsProp rmsprop(theta.size(), {.decay = 0.99F, .epsilon = 1e-5F}, &theta.shared(worker));
  Floats local_theta(theta.size());
  Floats gradient(theta.size());
  Floats observations(prl::area(kBatch, observation_size));
  Floats actions(kBatch);
  Floats advantages(kBatch);
  Floats returns(kBatch);
  Floats logits(prl::area(kBatch, layout.spec.head_size));
  Floats d_logits(logits.size());
  Floats values(kBatch);
  Floats d_values(kBatch);

  const std::atomic<bool> never_stop{false};
  Progress progress(kEnvironments, kUpdates / 30, "steps of worker 0");
  while (updates_begun.fetch_add(1) < kUpdates) {
    // 2. Pull and act. Other workers write theta during the copy, so it may mix several of their updates.
    theta.load(local_theta.span());
    actor->collect(local_theta.data(), rollouts, never_stop);
    if (worker == 0) progress.add(rollouts);

    // 3. The n-step returns and advantages are those of GAE with lambda = 1.
    for (int index = 0; index < kEnvironments; ++index) {
      const prl::TrajectoryView rollout = rollouts.trajectory(index);
      const std::size_t first = prl::area(index, kSteps);
      const int floats = kSteps * observation_size;
      std::copy_n(rollout.observations, floats, observations.data() + index * floats);
      std::copy_n(rollout.actions, kSteps, &actions[first]);
      prl::generalised_advantage(rollout, kSteps, kGamma, /*lambda=*/1.0F, advantages.span().subspan(first, kSteps),
                                 returns.span().subspan(first, kSteps));
    }

    // 4. The gradient of the loss at theta'.
    network.forward(local_theta.data(), observations.data(), kBatch, logits.data(), values.data());
    const prl::ActorCriticRows batch{.rows = kBatch,
                                     .divisor = kBatch,
                                     .heads = logits.data(),
                                     .values = values.data(),
                                     .actions = actions.data(),
                                     .advantages = advantages.data(),
                                     .returns = returns.data()};
    prl::actor_critic_loss(layout.spec, kLoss, batch, /*log_std=*/nullptr, d_logits.data(), d_values.data(),
                           /*d_log_std=*/nullptr);
    network.backward(local_theta.data(), d_logits.data(), d_values.data(), gradient.span());

    // 5. Push. The step changes the shared theta, which others have moved since the pull, so the gradient is stale.
    // The optimiser was made with the shared theta, so it is given no parameters here and leaves theta' as it is.
    const float clipping = prl::clipping_scale(prl::square_sum(gradient.span()), kMaxGradientNorm);
    rmsprop.step({0, theta.size()}, /*parameters=*/{}, gradient.span(), clipping, kLearningRate);
  }
}

void train(int workers) {
  // 6. Theta holds a policy network and a value network. It and RMSProp's mean square are relaxed atomics that all
  // workers write (Hogwild), so an update can be lost, but the behaviour is defined.
  const prl::EnvironmentEntry& environment = *prl::find_environment("CartPole-v1");
  const prl::NetworkLayout layout(environment.info().fitted({.hidden = {64, 64}, .shared_trunk = false}));
  const prl::ActorFactory make_actor = environment.actors({.layout = layout, .seed = kSeed, .step_cost = {}});
  prl::HogwildParameters theta(workers, layout.parameter_count, prl::AverageSharing::kShared);
  Floats snapshot(theta.size());
  prl::initialise_parameters(layout, kSeed, snapshot.span());
  theta.store(snapshot.span());

  // 7. There is no central learner. The main thread only starts the workers and waits for them.
  std::atomic<int> updates_begun{0};
  std::vector<std::future<void>> threads;
  threads.reserve(static_cast<std::size_t>(workers));
  for (int worker = 0; worker < workers; ++worker) {
    threads.push_back(
        std::async(std::launch::async, [&, worker] { work(worker, layout, make_actor, theta, updates_begun); }));
  }
  for (std::future<void>& thread : threads) thread.get();
  theta.load(snapshot.span());
  std::printf("digest: %s\n", prl::digest_of(snapshot.span()).c_str());
}

}  // namespace

int main(int argc, char** argv) {
  try {
    char* rest = nullptr;
    const long workers = argc > 1 ? std::strtol(argv[1], &rest, 10) : 4;
    if (argc > 2 || (argc == 2 && *rest != '\0') || workers < 1 || workers > 256) {
      throw std::invalid_argument("the only argument is the number of workers, from 1 to 256");
    }
    train(static_cast<int>(workers));
    return 0;
  } catch (const std::exception& error) {
    std::fprintf(stderr, "%s\n", error.what());
    return 1;
  }
}
