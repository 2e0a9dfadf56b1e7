#include "runner/config/toml_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <system_error>

#include "runner/config/keyword_arguments.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/config/spelling.hpp"

namespace prl {

namespace {

constexpr std::size_t kMostBytes = 1 << 20;
constexpr int kMostDepth = 32;

// The place after the string that begins at `at`.
std::size_t end_of_string(std::string_view text, std::size_t at) {
  const char quote = text[at];
  const std::string three(3, quote);
  const std::string_view mark = text.substr(at, text.substr(at).starts_with(three) ? 3 : 1);
  for (at += mark.size(); at < text.size(); at += quote == '"' && text[at] == '\\' ? 2U : 1U) {
    // A multi-line string may end in quotes of its own.
    if (text.substr(at).starts_with(mark)) return mark.size() == 1 ? at + 1 : text.find_first_not_of(quote, at);
  }
  return at;
}

// The parser recurses for each part of a dotted key and each bracket, and would overflow the stack.
bool is_too_deep(std::string_view text) {
  int parts = 1;
  int brackets = 0;
  for (std::size_t at = 0; at < text.size();) {
    const char c = text[at];
    at = c == '"' || c == '\'' ? end_of_string(text, at) : c == '#' ? text.find('\n', at) : at + 1;
    if (c == '.') ++parts;
    if (c == '=' || c == ',' || c == '\n') parts = 1;
    if (c == '[' || c == '{') ++brackets;
    if (c == ']' || c == '}') --brackets;
    if (parts > kMostDepth || brackets > kMostDepth) return true;
  }
  return false;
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

TomlFile read_toml(const std::filesystem::path& path, const std::string& wanted) {
  std::error_code ignored;
  std::ifstream file(path, std::ios::binary);
  if (std::filesystem::is_directory(path, ignored) || !file) {
    throw UsageError(fmt::format("{} cannot be read: give {}", path.string(), wanted));
  }
  std::string text(kMostBytes + 1, '\0');
  text.resize(static_cast<std::size_t>(file.read(text.data(), static_cast<std::streamsize>(text.size())).gcount()));
  if (text.size() > kMostBytes)
    throw UsageError(fmt::format("{} is larger than 1 MiB: give {}", path.string(), wanted));
  if (is_too_deep(text)) {
    throw UsageError(
        fmt::format("{} nests keys or brackets more than {} deep: give {}", path.string(), kMostDepth, wanted));
  }
  try {
    return {text, toml::parse(text, path.string())};
  } catch (const toml::parse_error& error) {
    const auto& begin = error.source().begin;
    throw UsageError(fmt::format("{} line {}: {}; give {}", path.string(), begin.line, error.description(), wanted));
  }
}

std::string option_text(const toml::node& node, const std::string& key) {
  if (const auto* text = node.as_string()) return text->get();
  if (const auto* boolean = node.as_boolean()) return boolean->get() ? "true" : "false";
  if (const auto* integer = node.as_integer()) return fmt::format("{}", integer->get());
  if (const auto* number = node.as_floating_point()) return fmt::format("{}", number->get());
  if (const auto* array = node.as_array()) {
    std::string joined;
    for (const auto& element : *array) {
      if (!joined.empty()) joined += ',';
      joined += option_text(element, key);
    }
    return joined;
  }
  throw UsageError(
      fmt::format("the setting '{}' is a table or a date: give a number, a string, true, false or an array", key));
}

Settings settings_in(const toml::table& table, const std::filesystem::path& path,
                     const std::vector<std::string>& known) {
  Settings settings;
  for (const auto& [written, node] : table) {
    const std::string key(written.str());
    std::string option = known_spelling("--" + key, known);
    const bool is_known = std::ranges::count(known, option) > 0;
    if (!is_known) option = "--" + key;
    const std::string place = fmt::format("{} line {}", path.string(), written.source().begin.line);
    // A table has no order, so neither spelling could have the last word.
    if (settings.has(option)) throw UsageError(fmt::format("{}: {} is set twice: give it once", place, option));
    std::vector<std::string> texts = {""};
    if (is_known) texts = takes_keywords(option) ? keyword_arguments(node, key) : std::vector{option_text(node, key)};
    if (!texts.empty()) settings.entries[option] = {texts, Source::kFile, key, place};
    settings.written.insert("--" + plain_words(key));
  }
  return settings;
}

std::string unknown_key(const Settings::Entry& entry, const std::vector<std::string>& known) {
  std::vector<std::string> keys;
  for (const std::string& option : known) {
    if (option == "--config" || option.starts_with("--help")) continue;
    std::string& key = keys.emplace_back(option.substr(2));
    std::ranges::replace(key, '-', '_');
  }
  return fmt::format("{}: '{}' is no setting: {}", entry.place, entry.key,
                     suggestion(entry.key, keys, "see prl train --help"));
}

}  // namespace prl
