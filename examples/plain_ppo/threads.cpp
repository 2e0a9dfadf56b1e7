// A threaded vector environment on oneTBB. Each thread copies the weights, and steps its own environments for a whole
// round. It writes its own part of the rollout, so nothing needs a lock. The learner waits for the slowest thread.
#include <tbb/global_control.h>
#include <tbb/parallel_for_each.h>
#include <tbb/task_arena.h>

#include "training.hpp"

void train_with_threads(const Settings& settings) {
  std::vector<Worker> workers;
  workers.reserve(static_cast<std::size_t>(settings.workers));
  for (int index = 0; index < settings.workers; ++index) workers.emplace_back(settings, index);

  // oneTBB would start one thread for each core, but workers whose steps sleep gain from more.
  const tbb::global_control limit(tbb::global_control::max_allowed_parallelism, workers.size());
  tbb::task_arena arena(settings.workers);
  train(settings, [&](std::span<float> weights, std::span<Step> rollout) {
    arena.execute([&] { tbb::parallel_for_each(workers, [&](Worker& worker) { worker.collect(weights, rollout); }); });
    return 0.0;
  });
}
