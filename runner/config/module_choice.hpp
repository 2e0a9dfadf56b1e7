// Opens the PyTorch module that --network and its options name.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/policies/network_module.hpp"
#include "runner/config/run_configuration.hpp"

namespace prl {

// What a module is opened for, beside the user's options.
struct ModulePurpose {
  // The spaces as JSON (python/prl/env_host/fields.py and actions.py), or empty for a native environment.
  std::string observation_parts;
  std::string action_space;
  bool action_values = false;
  int environments = 1;  // of the run; blocks for acting are no larger than they need
  bool exact = false;    // whether the mode gains from acting in blocks
  std::uint64_t seed = 0;
  // The module of the file that `source` names, or null. Its seed and its constants are taken.
  const ModuleDescription* stored = nullptr;
  std::string source = {};
  std::vector<ColumnRange> raw_columns = {};     // of a new module; a stored one keeps its own
  std::span<const float> initial_policy = {};    // its parameters, if a new run starts from the stored module
  bool continues_run = false;                    // whether the stored module is a checkpoint's
  std::vector<std::string>* warnings = nullptr;  // gets the warnings about the module
};

// Throws UsageError for options that are malformed, or are given without --network.
void validate_module_choice(const ModuleChoice& choice);

// Runs the module's code, so `choice` must come from the user and never from a policy or a checkpoint. `network` has the
// environment's sizes and the device. Throws UsageError, or EnvironmentStopped after Ctrl-C.
std::shared_ptr<const NetworkModule> open_module(const ModuleChoice& choice, const EnvironmentOptions& options,
                                                 const NetworkSpec& network, const ModulePurpose& purpose);

// Ends the idle interpreters of the network's module, if it has one. A later pass starts another.
void close_interpreters(const NetworkSpec& network);

// Matches the tensors of a stored module with those of the module that a run has built (runner/io/stored_module.hpp).

// Throws UsageError unless both have the same tensors. With `may_refreeze`, other ones of them may be trainable.
void require_same_tensors(const ModuleDescription& stored, const ModuleDescription& built, const std::string& source,
                          bool may_refreeze);

struct ModuleTensors {
  std::vector<float> parameters;
  std::string constants;
};

// The stored values in the places that `built` has for them. Throws UsageError if one lies outside the stored bytes.
ModuleTensors rearranged_tensors(const ModuleDescription& stored, std::span<const float> parameters,
                                 const ModuleDescription& built);

// The names of the first frozen parameters and buffers, or "" if there are none.
std::string names_of_constants(const ModuleDescription& module);

}  // namespace prl
