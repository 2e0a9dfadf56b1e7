// MPI ranks, which share no memory and may run on different machines. Rank 0 learns, and is also worker 0. In a round,
// it broadcasts the weights (530 kB) and gathers the parts of the rollout (74 kB in all).
#include <mpi.h>

#include "training.hpp"

void train_with_mpi(const Settings& settings) {
  int rank = 0;
  MPI_Comm_rank(MPI_COMM_WORLD, &rank);
  Worker worker(settings, rank);

  // The parts are gathered in the order of the environments, so the rollout is that of the serial mode.
  constexpr int kBytesOfEnvironment = kRolloutSteps * sizeof(Step);
  std::vector<int> offsets;
  std::vector<int> sizes;
  for (int index = 0; index < settings.workers; ++index) {
    offsets.push_back(first_environment(index, settings.workers) * kBytesOfEnvironment);
    sizes.push_back(first_environment(index + 1, settings.workers) * kBytesOfEnvironment - offsets.back());
  }

  // Every rank calls this once a round. The other ranks wait in the broadcast while rank 0 learns.
  const auto collect = [&](std::span<float> weights, std::span<Step> rollout) {
    const double begin = now();
    MPI_Bcast(weights.data(), static_cast<int>(weights.size()), MPI_FLOAT, 0, MPI_COMM_WORLD);
    const double sent = now();
    const std::span<Step> part = worker.collect(weights, rollout);
    // The barrier only serves the clock. Without it, waiting for a slow rank would count as communication.
    MPI_Barrier(MPI_COMM_WORLD);
    const double finished = now();
    const void* source = rank == 0 ? MPI_IN_PLACE : part.data();
    MPI_Gatherv(source, static_cast<int>(part.size_bytes()), MPI_BYTE, rollout.data(), sizes.data(), offsets.data(),
                MPI_BYTE, 0, MPI_COMM_WORLD);
    return (sent - begin) + (now() - finished);
  };

  if (rank == 0) {
    train(settings, collect);
    return;
  }
  std::vector<float> weights(kWeightCount);
  std::vector<Step> rollout(kRoundSteps);
  for (int round = 0; round < settings.rounds; ++round) collect(weights, rollout);
}
