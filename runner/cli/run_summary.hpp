// What a finished run says of itself.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "runner/loop/training_run.hpp"

namespace prl {

// The command line, quoted so that a shell reads it back.
std::string command_text(const std::vector<std::string>& arguments);

void print_summary(const RunConfiguration& configuration, const TrainingResult& result);

// Those of `files` that were named and exist.
void print_files(const std::vector<std::filesystem::path>& files);

// ", KEY MEAN" for each key of --log-info.
std::string info_text(const Evaluation& evaluation);

}  // namespace prl
