#include "runner/config/config_file.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <sstream>

#include "runner/config/keyword_arguments.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/config/spelling.hpp"
#include "runner/config/toml_file.hpp"

namespace prl {
namespace {

toml::table read_config(const std::filesystem::path& path) {
  if (path.extension() == ".yml" || path.extension() == ".yaml") {
    throw UsageError(
        fmt::format("{} is YAML, and --config reads TOML: give a file of RL Baselines3 Zoo as --zoo", path.string()));
  }
  return read_toml(path, "a TOML file of option = value lines");
}

// Option names as a file spells them, without those that a file cannot give.
std::vector<std::string> as_settings(const std::vector<std::string>& options) {
  std::vector<std::string> settings;
  for (const std::string& option : options) {
    if (option == "--config" || option == "--help") continue;
    std::string setting = option.substr(2);
    std::replace(setting.begin(), setting.end(), '-', '_');
    settings.push_back(std::move(setting));
  }
  return settings;
}

// Keyword arguments are a table, whose values keep their types as JSON, or one KEY=VALUE string, or an array of those.
std::vector<std::string> keyword_arguments(const toml::node& node, const std::string& key) {
  std::vector<std::string> arguments;
  if (const toml::table* table = node.as_table()) {
    for (const auto& [name, value] : *table) {
      std::ostringstream json;
      json << toml::json_formatter(value, toml::format_flags::allow_unicode_strings);
      std::string text = json.str();
      std::erase(text, '\n');
      // The formatter would print 0.1 with all its digits, and infinity as a string.
      if (const auto* number = value.as_floating_point()) text = fmt::format("{:#}", number->get());
      arguments.push_back(fmt::format("{}={}", name.str(), text));
    }
  } else if (const toml::array* array = node.as_array()) {
    for (const toml::node& element : *array) arguments.push_back(option_text(element, key));
  } else {
    arguments.push_back(option_text(node, key));
  }
  return arguments;
}

}  // namespace

std::vector<std::string> options_from_toml(const std::filesystem::path& path, const std::vector<std::string>& known,
                                           const std::string& table) {
  const toml::table file = read_config(path);
  const toml::table* settings = table.empty() ? &file : file[table].as_table();
  std::vector<std::string> options;
  if (settings == nullptr) return options;
  std::set<std::string> seen;
  for (const auto& [key, node] : *settings) {
    const std::string option = known_spelling(fmt::format("--{}", key.str()), known);
    if (option == "--config" || option.starts_with("--help") ||
        std::find(known.begin(), known.end(), option) == known.end()) {
      throw UsageError(fmt::format("{} line {}: '{}' is no setting: {}", path.string(), key.source().begin.line,
                                   key.str(), suggestion(key.str(), as_settings(known), "see prl train --help")));
    }
    // A table has no order, so neither spelling could have the last word.
    if (!seen.insert(option).second) {
      throw UsageError(
          fmt::format("{} line {}: {} is set twice: give it once", path.string(), key.source().begin.line, option));
    }
    if (takes_keywords(option)) {
      for (const std::string& argument : keyword_arguments(node, std::string(key.str())))
        options.push_back(option + "=" + argument);
      continue;
    }
    options.push_back(fmt::format("{}={}", option, option_text(node, std::string(key.str()))));
  }
  return options;
}

std::string text_from_toml(const std::filesystem::path& path, const std::string& setting) {
  for (const auto& [key, node] : read_config(path)) {
    if (known_spelling(key.str(), {setting}) == setting) return node.value_or(std::string());
  }
  return "";
}

std::vector<std::string> keys_of_toml(const std::filesystem::path& path) {
  std::vector<std::string> keys;
  for (const auto& [key, node] : read_config(path)) keys.emplace_back(key.str());
  return keys;
}

}  // namespace prl
