// The summary that is printed at the end of a run.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "runner/loop/accounting.hpp"
#include "runner/loop/training_run.hpp"

namespace prl {

// The command line, quoted so that a shell reads it back.
std::string command_text(const std::vector<std::string>& arguments);

void print_summary(const RunConfiguration& configuration, const TrainingResult& result);

// Prints the shares of the threads' time in one line.
void print_shares(const Accounting& accounting);

// Prints the names of the output files that were asked for and exist.
void print_files(const std::vector<std::filesystem::path>& files);

// The mean return and its standard error. `which` names the evaluation, such as "final".
std::string evaluation_text(const Evaluation& evaluation, const char* which);

// The text ", KEY MEAN" for each key of --log-info.
std::string info_text(const Evaluation& evaluation);

// Prints a line with each agent's return, or nothing for a single agent.
void print_agent_returns(const EnvironmentInfo& info, const Evaluation& evaluation);

}  // namespace prl
