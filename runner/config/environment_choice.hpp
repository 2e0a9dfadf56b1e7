// From --env and its options to the environment: built in, MuJoCo or Python.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "envs/external/python_request.hpp"
#include "envs/registry.hpp"

namespace prl {

struct EnvironmentOptions {
  std::vector<std::string> arguments;  // KEY=VALUE, as given
  std::string python;
  double timeout_seconds = kDefaultEnvironmentTimeout;
  int max_episode_steps = 0;  // 0: the environment's own limit

  // The arguments sorted by key, with the last value of each. Throws UsageError.
  std::vector<std::string> keyword_arguments() const;
};

// Runs the code of a Python environment, so `name` must come from the user and never from a policy or a checkpoint. Throws
// UsageError, or EnvironmentStopped after Ctrl-C.
std::shared_ptr<const EnvironmentEntry> open_environment(const std::string& name, const EnvironmentOptions& options);

}  // namespace prl
