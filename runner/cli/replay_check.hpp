// What the commands ask of the replay check (envs/external/replay_check.hpp).
#pragma once

#include <memory>

#include "envs/external/replay_check.hpp"
#include "runner/config/environment_choice.hpp"

namespace prl {

// Checks `environment` in `describing`, which may be null and is ended, if `options` ask for that. It makes a second
// instance only if the run has several, which `beside_another` says. Throws EnvironmentStopped.
ReplayFindings check_replay(const std::shared_ptr<PythonHost>& describing, const EnvironmentEntry& environment,
                            const EnvironmentOptions& options, bool beside_another, bool tries_spare = true);

}  // namespace prl
