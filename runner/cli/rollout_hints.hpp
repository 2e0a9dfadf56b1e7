// Says in the summary of --workers auto what would let more threads collect the rollouts.
#pragma once

#include "parallel/host/contention.hpp"
#include "runner/loop/training_run.hpp"

namespace prl {

// Whether the workers and their interpreters slept for most of their rollouts. `watched` is the run's total.
bool steps_blocked(const RunConfiguration& configuration, const TrainingResult& result, const Contention& watched);

void print_rollout_hint(const RunConfiguration& configuration, const TrainingResult& result, const Contention& watched);

}  // namespace prl
