#include "runner/io/saved_arguments.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "runner/config/keyword_arguments.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/io/redaction.hpp"

namespace prl {
namespace {

std::string key_of_argument(const std::string& argument) { return argument.substr(0, argument.find('=')); }

// Python's literals are respelled as JSON. Whatever is neither reaches the factory as text (env_host/loading.py).
bool has_text(const std::string& argument) {
  static const std::vector<std::pair<std::string, std::string>> json_of_python = {
      {"True", "true"},  {"False", "false"}, {"None", "null"}, {"inf", "0"},
      {"Infinity", "0"}, {"(", "["},         {",)", "]"},      {")", "]"}};
  std::string value = argument.substr(argument.find('=') + 1);
  if (value.empty() || value.find('"') != std::string::npos) return true;
  for (const auto& [python, json] : json_of_python) {
    for (std::size_t at = value.find(python); at != std::string::npos; at = value.find(python, at)) {
      value.replace(at, python.size(), json);
    }
  }
  return !nlohmann::json::accept("[" + value + "]");
}

// "env:Env" for py:folder/env.py:Env and py:package.env:Env.
std::string module_and_callable(const std::string& name) {
  const std::size_t colon = name.rfind(':');
  std::string place = name.substr(0, colon);
  if (place.ends_with(".py")) place.resize(place.size() - 3);
  return place.substr(place.find_last_of(":/.") + 1) + name.substr(colon);
}

}  // namespace

std::string shell_word(const std::string& word) {
  if (!word.empty() && word.find_first_of(" \t\n\r\"'\\$`|&;<>()[]{}*?!#~") == std::string::npos) return word;
  std::string quoted = "'";
  for (const char character : word) quoted += character == '\'' ? "'\\''" : std::string(1, character);
  return quoted + "'";
}

std::string saved_word(std::string word) {
  std::ranges::replace_if(
      word, [](unsigned char character) { return character < ' '; }, '?');
  return shell_word(word);
}

std::string arguments_to_repeat(const char* option, const std::vector<std::string>& saved) {
  std::string words;
  for (const std::string& argument : saved) {
    if (has_text(argument)) words += fmt::format(" {} {}", option, saved_word(argument));
  }
  return words;
}

std::vector<std::string> arguments_without_text(std::vector<std::string> saved) {
  std::erase_if(saved, has_text);
  return saved;
}

void require_text_arguments(const char* option, const std::vector<std::string>& saved,
                            const std::vector<std::string>& given) {
  std::vector<std::string> missing = saved;
  for (const std::string& typed : sorted_keywords(option, given)) {
    std::erase_if(missing, [&typed](const std::string& one) { return key_of_argument(one) == key_of_argument(typed); });
  }
  const std::string words = arguments_to_repeat(option, missing);
  if (words.empty()) return;
  const bool has_gaps = words.find(kOmitted) != std::string::npos;
  throw UsageError(fmt::format("a saved file supplies only numbers and booleans, so check and give again:{}{}", words,
                               has_gaps ? fmt::format(" (fill in each {}, which was not saved)", kOmitted) : ""));
}

bool is_saved_callable(const std::string& saved, const std::string& given) {
  if (same_environment(saved, given)) return true;
  return saved.starts_with("py:") && given.starts_with("py:") &&
         module_and_callable(saved) == module_and_callable(given);
}

}  // namespace prl
