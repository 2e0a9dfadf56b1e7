// What the factories of all trainers need of a run.
#pragma once

#include <memory>

#include "algorithms/tensor/gpu_learner_factory.hpp"
#include "core/actor.hpp"
#include "core/policies/network_layout.hpp"
#include "core/stepping/step_cost.hpp"
#include "envs/registry.hpp"
#include "parallel/collect/collection_plan.hpp"
#include "parallel/collect/collector.hpp"
#include "parallel/workers/worker_group.hpp"
#include "runner/config/run_configuration.hpp"

namespace prl {

struct TrainerInputs {
  const RunConfiguration& configuration;
  const NetworkLayout& layout;
  ActorFactory actors;
  EnvironmentBatchFactory batches;
  CollectionPlan plan;
};

// Throws std::runtime_error unless this process may have as many threads as it is going to start. oneTBB would make do
// with fewer, or end the program.
void require_threads(const RunConfiguration& configuration);

inline WorkerPlace place_of_workers(const RunConfiguration& configuration) {
  return configuration.mode.forks_workers ? WorkerPlace::kProcesses : WorkerPlace::kThreads;
}

// The actor of a worker's environments, made on the thread that is going to act with it.
inline std::unique_ptr<Actor> make_own_actor(const TrainerInputs& inputs, int worker) {
  slow_down_this_thread(inputs.plan.slowness_of(worker));
  const EnvironmentRange range =
      environments_of(worker, inputs.configuration.workers, inputs.configuration.environments);
  return inputs.actors(range.first, range.count);
}

// What a learner of the run has to know: rounds of all environments, warm-up rounds included in the annealing.
LearnerPlan learner_plan(const RunConfiguration& configuration, ShardPlan shards);

// Makes the learner as make_learner() does, but puts it on the GPU if the rollouts stay there or --device cuda allows it.
std::unique_ptr<Learner> make_central_learner(const RunConfiguration& configuration, const NetworkLayout& layout,
                                              const LearnerPlan& plan, LearnerStorage storage,
                                              const GpuKernelsOfLearner& kernels = {});

}  // namespace prl
