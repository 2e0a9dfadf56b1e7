// Gives --workers auto more interpreters than cores where a Python environment's steps block.
//
// An environment stays in the interpreter in which it started, so their number is chosen before the first round.
#pragma once

#include "envs/external/step_timer.hpp"
#include "runner/cli/train_options.hpp"

namespace prl {

// As going_on(configure(options)), but a run with --workers auto first times some steps and may get more workers.
RunConfiguration configure_with_timed_steps(const TrainOptions& options);
// The same, and `describing` keeps the interpreter for further checks.
RunConfiguration configure_with_timed_steps(const TrainOptions& options, DescribingInterpreter& describing);

}  // namespace prl
