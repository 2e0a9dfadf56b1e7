// The actors and environment batches of a simulator, which, unlike a built-in environment, can fail.
//
// These workers let no environment error escape as an exception, which would end a thread, a process or a whole MPI
// job. The worker reports the cause and abandons its round. Every parallel mode treats that as an interrupted round, so
// the run shuts down in order and saves what it has.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/actor.hpp"
#include "core/actor_setting.hpp"
#include "envs/runtime/simulator_backend.hpp"

namespace prl {

// What the workers of one environment have in common. It outlives them.
struct SimulatorContext {
  SimulatorBackend backend;
  const std::atomic<bool>& stop;                       // ends waits outside a round
  std::function<void(const std::string& cause)> fail;  // may be called from any thread
};

// If the segment notes restarts (core/rollouts/segment.hpp), the actor replaces a crashed simulator and collects again.
std::unique_ptr<Actor> make_simulator_actor(const SimulatorContext& context, const ActorSetting& setting, int first,
                                            int count);

std::unique_ptr<EnvironmentBatch> make_simulator_batch(const SimulatorContext& context, const ActorSetting& setting,
                                                       int first, int count);

}  // namespace prl
