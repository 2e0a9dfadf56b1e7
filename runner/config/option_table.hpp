// The options of `prl train`. option_table.cpp has a row for each, and says how to add one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "runner/config/option.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/config/tabular_configuration.hpp"

namespace prl {

// What a run trains, which decides the options that it has.
enum class Training : std::uint8_t { kNetwork, kTableFromRollouts, kTableOfBuiltInTask };

// Every option of that training, with its default, for parsing, help and --resume.
const OptionList& train_options(Training training);

// The options that are members of the configuration, with its present values. Hyperparameters have fields_of().
OptionList options_of(RunConfiguration& configuration);
OptionList options_of(TabularConfiguration& configuration);

// The configuration of an algorithm before its preset and any option.
RunConfiguration default_configuration(std::string_view algorithm);

// The value of an option without a member, or else its default. Read it before the rounds, since it parses text.
template <typename Value>
Value option_value(const RunConfiguration& configuration, std::string_view option);

// The rows that other commands share with `prl train`.
void add_environment_options(OptionList& options, EnvironmentOptions& environment, ModuleChoice& module);
void add_action_option(OptionList& options, std::string name, EvaluationAction& action);
void add_progress_option(OptionList& options, ProgressStyle& style);

// The group of CleanRL's options that prl leaves out with a warning. The help text of each names prl's counterpart.
inline constexpr std::string_view kLeftOutGroup = "Of CleanRL, and left out with a warning unless they are false";

}  // namespace prl
