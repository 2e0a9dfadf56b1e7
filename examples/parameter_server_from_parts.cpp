// A synchronous parameter server over MPI. Rank 0 holds the global parameters theta, and N workers repeat:
//
//   pull    theta_i <- theta
//   learn   Q-learning updates of theta_i, with the TD error  r + gamma max_a' Q(s', a'; theta) - Q(s, a; theta_i)
//   push    theta <- theta + 1/N sum over workers i of (theta_i - theta)
//
// Source: the parameter server article (D2 in docs/documents.md), section 4.1. Averaging after several local updates is
// local SGD: Stich, "Local SGD converges fast and communicates little" (ICLR 2019).
//
// One-step targets from the server's parameters learn CartPole unsteadily, so expect the return to rise and fall.
//
// mpirun -n 3 build/parameter_server_from_parts has two workers, and ends with the parameters of
//
//   prl train --env CartPole-v1 --algorithm dqn --preset d1-repaired --target-interval 0 --learning-starts 0
//             --learning-rate 0.004 --collect mpi --workers 2 --agreement server
//             --envs 8 --steps-per-round 512 --rounds 60
#include <algorithm>
#include <atomic>
#include <cstdio>
#include <exception>
#include <optional>
#include <stdexcept>

#include "algorithms/dqn/dqn.hpp"
#include "algorithms/networks/initialisation.hpp"
#include "core/numerics/digest.hpp"
#include "envs/registry.hpp"
#include "examples/progress.hpp"
#include "parallel/transport/mpi/mpi_error.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"

namespace {

using Floats = prl::AlignedBuffer<float>;

constexpr int kServer = 0;        // Worker i has the rank i + 1.
constexpr int kEnvironments = 4;  // Each worker has this many environments.
constexpr int kSteps = 64;        // Each environment takes this many steps between two synchronisations.
constexpr int kRounds = 60;
constexpr std::uint64_t kSeed = 1;
constexpr std::uint64_t kSeedsApart = 0x9e3779b97f4a7c15;  // Each worker samples its replay buffer with another seed.

// 1. The parameters are one flat buffer, so a pull or a push is one message.
void send(const Floats& parameters, int to) {
  const int count = static_cast<int>(parameters.size());
  prl::check_mpi(MPI_Send(parameters.data(), count, MPI_FLOAT, to, /*tag=*/0, MPI_COMM_WORLD), "send parameters");
}

void receive(Floats& parameters, int from) {
  const int count = static_cast<int>(parameters.size());
  prl::check_mpi(MPI_Recv(parameters.data(), count, MPI_FLOAT, from, /*tag=*/0, MPI_COMM_WORLD, MPI_STATUS_IGNORE),
                 "receive parameters");
}

// 2. The server knows neither the environment nor the loss. It sends and receives N messages in every round, which is
// why it becomes the bottleneck as N grows.
void serve(const prl::NetworkLayout& layout, int workers) {
  Floats theta(layout.parameter_count);
  prl::initialise_parameters(layout, kSeed, theta.span());
  Floats pushed(theta.size());
  prl::AlignedBuffer<double> change(theta.size());
  for (int round = 0; round < kRounds; ++round) {
    for (int rank = 1; rank <= workers; ++rank) send(theta, rank);

    // 3. The server waits for every worker, so the slowest one sets the pace. It adds in rank order and not in the
    // order of arrival, which makes runs bitwise identical.
    std::ranges::fill(change.span(), 0.0);
    for (int rank = 1; rank <= workers; ++rank) {
      receive(pushed, rank);
      for (std::size_t i = 0; i < theta.size(); ++i) change[i] += static_cast<double>(pushed[i]) - theta[i];
    }
    const double weight = 1.0 / workers;
    for (std::size_t i = 0; i < theta.size(); ++i) theta[i] = static_cast<float>(theta[i] + weight * change[i]);
  }
  std::printf("digest: %s\n", prl::digest_of(theta.span()).c_str());
}

void work(const prl::EnvironmentEntry& environment, const prl::NetworkLayout& layout, int worker, int workers) {
  // 4. A worker has its own environments, in which it acts epsilon-greedily. Epsilon falls linearly during the
  // first `decay_steps` steps of all workers together.
  const prl::ExplorationSetting epsilon_greedy{.kind = prl::Exploration::kScheduled,
                                               .epsilon_start = 1.0F,
                                               .epsilon_end = 0.05F,
                                               .decay_steps = 10'000,
                                               .environments = workers * kEnvironments};
  const prl::ActorFactory make_actor =
      environment.actors({.layout = layout, .seed = kSeed, .step_cost = {}, .exploration = epsilon_greedy});
  const std::unique_ptr<prl::Actor> actor = make_actor(worker * kEnvironments, kEnvironments);
  const int cuts = prl::most_cuts(kSteps, environment.info().time_limit);
  const prl::SegmentLayout shape{
      .steps = kSteps, .observation_size = layout.spec.observation_size, .action_size = 1, .cut_rows = cuts};
  prl::AlignedBuffer<std::byte> memory(kEnvironments * shape.block_bytes());
  const prl::SegmentView rollouts(shape, memory.data(), worker * kEnvironments, kEnvironments);

  // 5. Its learner is the DQN of dqn_from_parts.cpp. The replay buffer and Adam's moments never leave the worker.
  prl::DqnSetting setting;
  setting.loss = {.loss = prl::TdLoss::kSquared, .double_q = false};
  setting.learning_rate = 4e-3F;
  setting.learning_starts = 0;
  setting.target_interval = 0;  // Only take_agreed() refreshes the target network.
  setting.max_gradient_norm = 0.0F;
  setting.adam.epsilon = 1e-8F;
  const std::uint64_t seed = kSeed + static_cast<std::uint64_t>(worker) * kSeedsApart;
  Floats local_theta(layout.parameter_count);
  Floats gradient(layout.parameter_count);
  prl::DqnLearner learner(layout, setting, {.shards = {}, .environments = kEnvironments, .steps = kSteps, .seed = seed},
                          {local_theta.span(), {gradient.span()}});

  const std::atomic<bool> never_stop{false};
  Progress progress(kEnvironments, kRounds / 10, "steps of worker 0");
  for (int round = 0; round < kRounds; ++round) {
    // 6. Pull. The server's parameters are also this round's target network.
    receive(local_theta, kServer);
    learner.take_agreed();

    // 7. Act and learn alone. The learner numbers its environments from 0, and the actor by their place in the run.
    actor->collect(local_theta.data(), rollouts, never_stop);
    if (worker == 0) progress.add(rollouts);
    learner.ingest(prl::SegmentView(shape, memory.data(), 0, kEnvironments));
    for (int update = 0; update < learner.updates_due(); ++update) {
      learner.compute_gradient(update, 0);
      learner.apply_gradient({0, gradient.size()}, gradient.span(), prl::square_sum(gradient.span()));
      learner.finish_update();
    }
    learner.finish_round();

    // 8. Push.
    send(local_theta, kServer);
  }
}

}  // namespace

int main() {
  std::optional<prl::MpiSession> mpi;  // The session calls MPI_Init and MPI_Finalize.
  try {
    const int workers = mpi.emplace().size() - 1;
    if (workers < 1) throw std::invalid_argument("the server needs a worker: start at least two ranks with mpirun -n");
    const prl::EnvironmentEntry& environment = *prl::find_environment("CartPole-v1");
    const prl::NetworkLayout layout(environment.info().fitted({.hidden = {64}, .activation = prl::Activation::kRelu}));
    if (mpi->rank() == kServer) {
      serve(layout, workers);
    } else {
      work(environment, layout, mpi->rank() - 1, workers);
    }
    return 0;
  } catch (const std::exception& error) {
    std::fprintf(stderr, "%s\n", error.what());
    // The other ranks would wait for this one for ever.
    if (mpi) MPI_Abort(MPI_COMM_WORLD, 1);
    return 1;
  }
}
