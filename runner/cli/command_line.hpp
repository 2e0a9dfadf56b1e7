// Reads a command's words, and writes its help, from its list of options.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "runner/config/option.hpp"

namespace prl {

struct Command {
  std::string_view name;
  std::string_view description;
  std::string_view footer = {};
  std::string_view positional = {};  // the option that takes the words without a name
};

// The one parse of a command line, whose first word is the command's name. Names may be spelt in the forms of
// spelling.hpp. The first word that is none of the options stays in the settings under its own name, so that
// check_settings() refuses it. Throws UsageError.
Settings parse_command_line(const Command& command, const OptionList& options,
                            const std::vector<std::string>& arguments);

// Refuses what is none of the options, and passes the other values through checked_text(). Throws UsageError.
void check_settings(const Command& command, const OptionList& options, Settings& settings);

// Throws UsageError if an output is another of the command's files, also through a link. A checkpoint or a policy may
// replace the one that the run starts from.
void require_distinct_files(const OptionList& options, const Settings& settings);

// Two columns that fit a terminal of 80 characters. Without `all` it has only the common options.
std::string help_text(const Command& command, const OptionList& options, bool all);
std::string help_columns(const std::string& name, const std::string& description);

// All of these for a command whose options have no other source. Sets their members, or prints the help and returns
// nothing. Throws UsageError.
std::optional<Settings> read_command(const Command& command, OptionList options,
                                     const std::vector<std::string>& arguments);

}  // namespace prl
