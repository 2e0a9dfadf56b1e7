// How policy files and checkpoints hold a user's module: as the header's "network", and the bytes of its constants.
//
//   callable, arguments   --network and --network-arg, redacted. The callable is never run.
//   seed                  that the factory was called under
//   raw_columns           the ranges [begin, end) of the observation's vector that normalisation leaves as they are
//   parameters            trainable floats, which are the first of the file's flat parameters
//   constant_bytes        bytes of frozen parameters and buffers; constants_checksum is their digest
//   state                 the entries of the state dict in order, and then the buffers that it leaves out
//   probe                 optional: outputs for fixed inputs (python/prl/env_host/network/probe.py). It has a `version`,
//                         `eval_differs`, and `cases`, each null or the CRC-32 of its `observations` and its `outputs`
//
// An entry has a name, a shape, a dtype as PyTorch names it, and `trainable`. Its `offset` counts floats of the flat
// parameters if it is trainable, and bytes of the constants if not. Tensors are row-major and little-endian. An entry that
// is an earlier one under another name has `tied_to`, and one that the state dict leaves out has "persistent": false.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "core/policies/network_module.hpp"
#include "core/run_state.hpp"
#include "runner/io/run_record.hpp"

namespace prl {

Json stored_module_json(const ModuleDescription& module);

// The description without its constants. Throws nlohmann::json::exception.
ModuleDescription stored_module_from(const Json& network);

// The digest that "constants_checksum" holds.
std::string digest_of_constants(const std::string& constants);

// Adds a module to what a checkpoint is written from. The description must outlive `state`.
void add_module(const ModuleDescription& module, Json& header, RunState& state);

struct StoredModule {
  std::string source;  // the option and its file
  ModuleDescription description;
  bool normalises_observations = false;
  std::vector<float> parameters = {};  // of a policy; empty for a checkpoint
};

// The module in the file that a run takes its parameters from: --learner-from, --resume or --initial-policy. A file that
// cannot be read or has no module gives none, and is reported where the run opens it.
std::optional<StoredModule> stored_module_of(const RunConfiguration& configuration);

}  // namespace prl
