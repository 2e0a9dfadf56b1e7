// What records and checkpoints hold of a run's options, and what a resumed run takes from them. Networks and tables
// differ only in their lists of options.
#pragma once

#include <string>

#include "runner/config/mode_descriptor.hpp"
#include "runner/config/option.hpp"

namespace prl {

// The options' part of a record's "configuration".
Json recorded_options(const OptionList& options);

// Sets "settings", which the result depends on, and "options", which --resume needs beside them. `configuration` is the
// record's. `agreement` names the synchronisation, which the mode's defining options complete.
void store_options(const OptionList& options, const Json& configuration, const ModeDescriptor& mode,
                   const std::string& agreement, Json& header);

// The settings that the header has for those options. Throws nlohmann::json::exception.
Settings stored_settings(const OptionList& options, const Json& header);

// The KEY=VALUE arguments that the header has as "environment_arguments" or "network_arguments".
std::vector<std::string> stored_arguments(const Json& header, const char* key);

}  // namespace prl
