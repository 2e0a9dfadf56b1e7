// What `prl train` does differently when Q-learning or SARSA learns its table from rollouts.
#pragma once

#include <string>

#include "runner/cli/train_options.hpp"

namespace prl {

// Takes the place of the options of networks, and sets the defaults of a table.
void add_table_rollout_options(CLI::App& command, TrainOptions& options);

// Refuses unreadable schedules, and the modes that need gradients or a built-in task. Throws UsageError.
void check_table_rollout_options(const TrainOptions& options);

// Turns --look-every into rounds. Without it or --evaluate-every, --stop-at-return evaluates as often as it does for agents.
void evaluate_table_for_target(const TrainOptions& options, RunConfiguration& configuration);

// The message for an option that only the agents of a built-in task have.
std::string needs_built_in_task(const std::string& option);

}  // namespace prl
