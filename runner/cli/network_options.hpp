// --network and its options, and how a run's configuration gets the module that they name.
#pragma once

#include "runner/cli/train_options.hpp"

namespace prl {

// Values land in `choice`, which must outlive the command.
void add_network_options(CLI::App& command, ModuleChoice& choice);

// Throws UsageError for what cannot have a module. It needs no environment, so nothing has to be started first.
void check_module_options(const TrainOptions& options);

// Replaces the preset's layers by the module, if the run has one, and so runs its code. Throws UsageError.
void take_module(const TrainOptions& options, RunConfiguration& configuration);

}  // namespace prl
