// The spaces that a policy or a checkpoint was trained on, and how a Python environment is matched with them.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "envs/registry.hpp"
#include "runner/config/environment_choice.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/io/policy_file.hpp"

namespace prl {

struct TrainedSpace {
  // JSON (python/prl/env_host/fields.py and actions.py), or empty where the file does not say.
  std::string observation_parts;
  std::string action_space;
  // What --images and --ignore-keys were.
  std::string images;
  std::string ignored_keys;

  // Makes an environment lay its observations out as they were then, whatever the order of its keys.
  void impose_on(EnvironmentOptions& options) const;

  // Throws UsageError, which names the first difference, if the network's inputs or outputs would mean something else in
  // `environment`. Returns a warning where only bounds or types differ. `source` names the file.
  std::vector<std::string> check(const EnvironmentInfo& environment, const std::string& source) const;
};

TrainedSpace trained_space_of(const Policy& policy);

// Of the files that a run starts from, by the option that names each: --resume, --learner-from, --initial-policy. One
// that cannot be read is left out, and is reported where the run opens it.
std::vector<std::pair<std::string, TrainedSpace>> trained_spaces_of(const RunConfiguration& configuration);

}  // namespace prl
