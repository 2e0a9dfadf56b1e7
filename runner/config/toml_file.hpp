// TOML files that users write.
#pragma once

#include <toml++/toml.h>

#include <filesystem>
#include <string>
#include <vector>

#include "runner/config/settings.hpp"

namespace prl {

struct TomlFile {
  std::string text;
  toml::table table;
};

// Reads the file once, so it may be a pipe. `wanted` is what it should be, like "a TOML file of option = value lines".
// Throws UsageError, one line, for a file that cannot be read, is too large or is no TOML.
TomlFile read_toml(const std::filesystem::path& path, const std::string& wanted);

// A value as the text that an option is given; arrays are joined by commas. Throws UsageError for tables and dates.
std::string option_text(const toml::node& node, const std::string& key);

// `learning_rate = 3e-4` as the setting of --learning-rate. A key that spells none of the `known` options is kept under
// its own name, for the caller to refuse. Throws UsageError.
Settings settings_in(const toml::table& table, const std::filesystem::path& path, const std::vector<std::string>& known);

// The message for such a key, with the nearest of the `known` options.
std::string unknown_key(const Settings::Entry& entry, const std::vector<std::string>& known);

}  // namespace prl
