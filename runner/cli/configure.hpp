// Makes a run's configuration from its settings: the defaults, then the preset, then the settings, and validates it.
#pragma once

#include <string>

#include "runner/config/run_configuration.hpp"
#include "runner/config/tabular_configuration.hpp"

namespace prl {

// Configures a network, or a table that learns from rollouts. It opens the environment, and so may run Python code.
// `actor_place` is that of a spawned actor. Throws UsageError.
RunConfiguration configure(const Settings& settings, const std::string& actor_place = "");

// The first step of configure() sets the members that the settings name or imply, without the environment and the preset.
RunConfiguration configuration_as_given(Settings settings);

// Configures a table whose agents play a built-in task. Throws UsageError.
TabularConfiguration configure_table(const Settings& settings);

// The steps of all environments in a round. For whole episodes, it is the most that they can take.
long steps_per_round(const RulePreset& preset, const EnvironmentInfo& environment);

// Warns if DQN's soft target lags behind the network by a large part of the run.
void warn_of_slow_target(RunConfiguration& configuration);

}  // namespace prl
