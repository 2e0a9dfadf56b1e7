// The summary that is printed at the end of a run.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <string>
#include <vector>

#include "runner/loop/accounting.hpp"
#include "runner/loop/training_run.hpp"

namespace prl {

// How precisely a return is printed. Rewards have any scale, so a fixed number of decimals would show 0.955 as 1.0.

// The number of decimals that shows three significant digits, but at least `fewest`.
inline int return_decimals(double value, int fewest = 1) {
  constexpr int kMost = 12;
  if (!std::isnormal(value)) return fewest;
  return std::clamp(2 - static_cast<int>(std::floor(std::log10(std::abs(value)))), fewest, kMost);
}

inline std::string return_figure(double value, int fewest = 1) {
  return fmt::format("{:.{}f}", value, return_decimals(value, fewest));
}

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
