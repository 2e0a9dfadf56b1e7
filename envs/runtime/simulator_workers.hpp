// The actors and environment batches of a simulator, which, unlike a built-in environment, can fail.
//
// No error of an environment leaves these as an exception, which would take a thread, a process or a whole MPI job with it.
// The worker reports the cause and gives its round up. Every parallel mode passes that on as it does an interrupted round,
// so the run shuts down in order and saves what it has.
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

// In segments that note restarts (core/rollouts/segment.hpp), a crashed simulator is replaced and the segment collected again.
std::unique_ptr<Actor> make_simulator_actor(const SimulatorContext& context, const ActorSetting& setting, int first,
                                            int count);

std::unique_ptr<EnvironmentBatch> make_simulator_batch(const SimulatorContext& context, const ActorSetting& setting,
                                                       int first, int count);

}  // namespace prl
