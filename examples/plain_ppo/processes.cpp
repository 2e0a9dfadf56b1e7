// Forked processes, which exchange the weights and the rollout through shared memory. The parent learns, and is also
// worker 0. One byte on a socket tells a child to begin, and one byte tells the parent that the child has finished.
// The sockets also close when a process dies, so nobody waits for ever.
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <stdexcept>

#include "training.hpp"

namespace {

// Children that are forked later see the same memory. It stays until the program ends.
template <typename T>
std::span<T> shared_array(std::size_t count) {
  void* memory = mmap(nullptr, count * sizeof(T), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) throw std::runtime_error("there is not enough memory to share");
  return {static_cast<T*>(memory), count};
}

bool notify(int socket) { return send(socket, "!", 1, MSG_NOSIGNAL) == 1; }

bool await(int socket) {
  char byte = 0;
  return read(socket, &byte, 1) == 1;
}

}  // namespace

void train_with_processes(const Settings& settings) {
  // A child gets only the thread that forks it. So we fork now, before the learner can start any thread of LibTorch's.
  Worker own_worker(settings, 0);
  const std::span<float> shared_weights = shared_array<float>(kWeightCount);
  const std::span<Step> shared_rollout = shared_array<Step>(kRoundSteps);
  std::vector<int> children;
  for (int index = 1; index < settings.workers; ++index) {
    std::array<int, 2> ends{};
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()) != 0) throw std::runtime_error("no socket can be opened");
    const auto [parent_end, child_end] = ends;
    const pid_t process = fork();
    if (process < 0) throw std::runtime_error("no process can be started; give fewer --workers");
    if (process == 0) {
      close(parent_end);
      Worker worker(settings, index);
      while (await(child_end)) {
        worker.collect(shared_weights, shared_rollout);
        notify(child_end);
      }
      _exit(0);
    }
    close(child_end);
    children.push_back(parent_end);
  }

  train(settings, [&](std::span<float> weights, std::span<Step> rollout) {
    const double begin = now();
    std::ranges::copy(weights, shared_weights.begin());
    for (const int child : children) notify(child);
    const double sent = now();
    own_worker.collect(shared_weights, shared_rollout);
    if (!std::ranges::all_of(children, await)) throw std::runtime_error("a worker process has died");
    const double finished = now();
    std::ranges::copy(shared_rollout, rollout.begin());
    return (sent - begin) + (now() - finished);
  });

  for (const int child : children) close(child);
  for (std::size_t ended = 0; ended < children.size(); ++ended) wait(nullptr);
}
