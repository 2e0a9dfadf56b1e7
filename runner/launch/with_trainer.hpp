// Makes the trainer of a run: forks or joins its workers, lets them work, and runs the training loop on worker 0.
//
// Order matters: forked workers come first, then MPI, then the first use of LibTorch, because a child must not inherit
// another library's threads.
#pragma once

#include "envs/registry.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/loop/trainer.hpp"

namespace prl {

// Runs `learner_main` on worker 0 while the other workers serve, and returns when all are done. Returns true on worker
// 0, false on an MPI rank that served. Throws WorkerDied, std::runtime_error; an MPI rank that fails says so on standard
// error and ends the job.
bool with_trainer(const RunConfiguration& configuration, const NetworkLayout& layout,
                  const EnvironmentEntry& environment, const LearnerMain& learner_main);

}  // namespace prl
