// What the workers of a run need when its network is a user's module: their interpreters started before the clock runs,
// the same constants on all ranks, and an orderly end when the module fails. Without a module, all of this does nothing.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <optional>

#include "core/actor.hpp"
#include "parallel/transport/shared_region.hpp"
#include "runner/config/run_configuration.hpp"

namespace prl {

class PythonModule;

class ModuleWorkers {
 public:
  // This object must be made before workers are forked, and must outlive them.
  explicit ModuleWorkers(const RunConfiguration& configuration);

  // The returned actors start their process's interpreters. Once the module has failed, they give their round up.
  ActorFactory guarded(ActorFactory actors) const;

  // Starts worker 0's interpreters and waits for those of the other workers, and then calls `learner_main`.
  LearnerMain after_start_up(LearnerMain learner_main) const;

  // Every rank takes rank 0's constants and probe, and starts its interpreters. The call is collective.
  void join_ranks(const MpiSession& session) const;
  // Rank 0 learns whether the module has failed on any rank. The call is collective.
  void gather_failure(const MpiSession& session) const;

 private:
  int interpreters_here() const;
  int gpu_interpreters_here() const;
  void start_interpreters() const;
  void await_actors() const;

  const RunConfiguration& configuration_;
  PythonModule* module_;
  pid_t first_process_;
  std::optional<SharedRegion> region_;
  std::atomic<int>* ready_environments_ = nullptr;  // those whose actors have been made
};

}  // namespace prl
