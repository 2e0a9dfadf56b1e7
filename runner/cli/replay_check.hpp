// Checks by its behaviour that a Python environment follows its seed, and that its instances leave each other alone.
//
// python/prl/env_host/replay.py takes the steps, in the interpreter that has described the spaces.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "runner/config/run_configuration.hpp"

namespace prl {

class PythonHost;

struct ReplayFindings {
  std::string verdict = "unchecked";  // or passed, unrepeatable, same-for-all-seeds or disturbed
  std::string failure = {};           // the warning about that verdict, if it needs one
  std::string rendering = {};         // a warning, if the steps spend their time on rendering
  double seconds = 0.0;

  void add_warnings_to(std::vector<std::string>& warnings) const;
};

// The options that give each instance of the run an interpreter of its own, or "" if each has one.
std::string options_that_separate(const RunConfiguration& c);

// Checks `environment` in `describing` (step_timer.hpp), which may be null and is of no use afterwards. It
// makes a second instance only if there are `separating` options to advise. Throws EnvironmentStopped.
ReplayFindings check_replay(const std::shared_ptr<PythonHost>& describing, const EnvironmentEntry& environment,
                            const EnvironmentOptions& options, const std::string& separating);

}  // namespace prl
