// What the commands ask of the replay check (envs/external/replay_check.hpp), and when a summary suggests it.
#pragma once

#include <memory>
#include <string>

#include "envs/external/replay_check.hpp"
#include "runner/loop/training_run.hpp"

namespace prl {

// Whether a command runs the check without --replay-check. PRL_REPLAY_CHECK overrides what it `usually` does.
bool replay_check_by_default(bool usually);

// The options that give each instance of the run an interpreter of its own, or "" if each has one.
std::string options_that_separate(const RunConfiguration& c);

// Checks `environment` in `describing`, which may be null and is ended, if `options` ask for that. It makes a second
// instance only if there are `separating` options to advise. Throws EnvironmentStopped.
ReplayFindings check_replay(const std::shared_ptr<PythonHost>& describing, const EnvironmentEntry& environment,
                            const EnvironmentOptions& options, const std::string& separating, bool tries_spare = true);

// Names the check if an unchecked training had several instances in one interpreter, and its return did not improve.
void print_replay_hint(const RunConfiguration& c, const TrainingResult& result);

}  // namespace prl
