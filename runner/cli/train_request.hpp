// What a command line of `prl train` asks for: the settings of all its sources, joined and checked.
#pragma once

#include <string>
#include <vector>

#include "runner/config/option_table.hpp"

namespace prl {

struct TrainRequest {
  Training training = Training::kNetwork;
  Settings settings;
  // The command line with the options of every --config in its place. It means the same after those files have changed.
  std::vector<std::string> whole_command;
  // The command line for the record and for MPI's ranks. It is the whole command if a --config cannot be read twice.
  std::vector<std::string> command;

  bool asks_for_help() const { return settings.has("--help") || settings.has("--help-all"); }
};

// Reads the command line, its --config files, and the files that the run starts from, each once. A request for help is
// not checked further. Throws UsageError.
TrainRequest read_train_request(const std::vector<std::string>& arguments);

std::string train_help(const TrainRequest& request);

// The names that --algorithm takes.
std::vector<std::string> algorithm_names();

// What a resumed run takes from the checkpoint's header, given what the user has `typed` or put into a file.
//
// The run takes the settings that define its result or end it, and the parallel mode unless the user names --collect.
// A checkpoint is untrusted data: it never supplies a file name, an interpreter, a Python environment or a text argument.
// Throws UsageError and nlohmann::json::exception.
Settings resumed_settings(const OptionList& options, const Json& header, const Settings& typed);

}  // namespace prl
