// REINFORCE with parallel sampling. Worker threads play E episodes with the same policy, and one learner takes a step:
//
//   g = -1/E sum over episodes, sum over steps t of G_t grad log pi(a_t|s_t),     theta <- Adam(theta, g)
//
// G_t = r_t + gamma G_{t+1} is the reward to go. Source: Williams, "Simple statistical gradient-following algorithms
// for connectionist reinforcement learning" (1992); Sutton and Barto, "Reinforcement learning" (2018), section 13.3.
// Sutton and Barto also multiply the term of step t by gamma^t. This program omits that factor, as most implementations
// do, so g is not exactly the gradient of the discounted return.
//
// build/reinforce_from_parts ends with the parameters of
//
//   prl train --env CartPole-v1 --algorithm reinforce --preset d0 --returns reward-to-go --gamma 0.99
//             --learning-rate 0.01 --envs 16 --episodes 16 --rounds 60
#include <algorithm>
#include <atomic>
#include <cstdio>
#include <exception>

#include "algorithms/actor_critic/actor_critic_loss.hpp"
#include "algorithms/networks/flat_network.hpp"
#include "algorithms/networks/initialisation.hpp"
#include "algorithms/optimisers/adam.hpp"
#include "algorithms/returns/discounted_returns.hpp"
#include "core/numerics/digest.hpp"
#include "envs/registry.hpp"
#include "examples/progress.hpp"
#include "parallel/collect/thread_collector.hpp"

namespace {

using Floats = prl::AlignedBuffer<float>;

constexpr int kWorkers = 4;
constexpr int kEpisodes = 16;  // Each environment plays one episode in a round.
constexpr int kRounds = 60;
constexpr int kChunk = 1024;  // The gradient is accumulated over chunks of this many steps, which fit the cache.
constexpr float kGamma = 0.99F;
constexpr float kLearningRate = 0.01F;
constexpr std::uint64_t kSeed = 1;

void train() {
  // 1. The environment, and a policy network with one hidden layer.
  const prl::EnvironmentEntry& environment = *prl::find_environment("CartPole-v1");
  const prl::NetworkLayout layout(environment.info().fitted({.hidden = {128}, .activation = prl::Activation::kRelu}));
  const int observation_size = layout.spec.observation_size;
  const int time_limit = environment.info().time_limit;

  // 2. The workers. Random numbers belong to environments, so the result does not depend on the number of workers.
  const prl::CollectionPlan plan{
      .workers = kWorkers,
      .environments = kEpisodes,
      .parameter_count = layout.parameter_count,
      .layout = {.steps = time_limit, .observation_size = observation_size, .action_size = 1, .whole_episodes = true}};
  prl::ThreadCollector workers(
      plan, environment.actors({.layout = layout, .seed = kSeed, .step_cost = {}, .episodes_each = 1}));
  const std::span<float> theta = workers.parameters();
  prl::initialise_parameters(layout, kSeed, theta);

  // 3. The learner's network, optimiser and buffers. The network's value head is unused, as there is no baseline.
  prl::FlatNetwork network(layout, kChunk);
  prl::Adam adam(theta.size(), {.epsilon = 1e-8F});
  Floats observations(prl::area(kEpisodes * time_limit, observation_size));
  Floats actions(prl::area(kEpisodes, time_limit));
  Floats returns(actions.size());
  Floats logits(prl::area(kChunk, layout.spec.head_size));
  Floats d_logits(logits.size());
  Floats values(kChunk);
  Floats d_values(kChunk);
  Floats chunk_gradient(theta.size());
  Floats gradient(theta.size());

  const std::atomic<bool> never_stop{false};
  Progress progress(kEpisodes, kRounds / 10);
  for (int round = 0; round < kRounds; ++round) {
    // 4. Sampling is the parallel part. collect() returns when every worker has finished its episodes.
    workers.collect(never_stop);
    progress.add(workers.segment());

    // 5. The episodes differ in length. Their steps are joined into one batch, each with its reward to go.
    int batch_size = 0;
    for (int index = 0; index < kEpisodes; ++index) {
      const prl::TrajectoryView episode = workers.segment().trajectory(index);
      const int length = prl::present_steps(episode.ends, time_limit);
      std::copy_n(episode.observations, length * observation_size, observations.data() + batch_size * observation_size);
      std::copy_n(episode.actions, length, actions.data() + batch_size);
      const std::span<float> rewards_to_go(returns.data() + batch_size, static_cast<std::size_t>(length));
      prl::discounted_returns(episode, length, kGamma, prl::ReturnKind::kRewardToGo, rewards_to_go);
      batch_size += length;
    }

    // 6. The policy gradient. REINFORCE's loss is the actor-critic loss with G_t as the advantage and no value term.
    std::ranges::fill(gradient.span(), 0.0F);
    for (int first = 0; first < batch_size; first += kChunk) {
      const int rows = std::min(kChunk, batch_size - first);
      network.forward(theta.data(), observations.data() + first * observation_size, rows, logits.data(), values.data());
      const prl::ActorCriticRows chunk{.rows = rows,
                                       .divisor = kEpisodes,
                                       .heads = logits.data(),
                                       .values = values.data(),
                                       .actions = actions.data() + first,
                                       .advantages = returns.data() + first,
                                       .returns = returns.data() + first};
      prl::actor_critic_loss(layout.spec, {.value_coefficient = 0.0F}, chunk, /*log_std=*/nullptr, d_logits.data(),
                             d_values.data(), /*d_log_std=*/nullptr);
      network.backward(theta.data(), d_logits.data(), d_values.data(), chunk_gradient.span());
      for (std::size_t i = 0; i < theta.size(); ++i) gradient[i] += chunk_gradient[i];
    }

    // 7. One optimiser step. The workers read theta where the learner writes it, so nothing is sent.
    adam.step({0, theta.size()}, theta, gradient.span(), /*scale=*/1.0F, kLearningRate);
    adam.finish_update();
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
