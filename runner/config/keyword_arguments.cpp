#include "runner/config/keyword_arguments.hpp"

#include <fmt/format.h>

#include <map>
#include <nlohmann/json.hpp>

#include "runner/config/validation_parts.hpp"

namespace prl {
namespace {

std::string trimmed(const std::string& text) {
  const std::size_t first = text.find_first_not_of(' ');
  return first == std::string::npos ? "" : text.substr(first, text.find_last_not_of(' ') - first + 1);
}

}  // namespace

std::vector<std::string> sorted_keywords(const char* option, const std::vector<std::string>& arguments) {
  std::map<std::string, std::string> values;
  for (const std::string& argument : arguments) {
    const std::size_t equals = argument.find('=');
    const std::string key = trimmed(argument.substr(0, equals));
    require(equals != std::string::npos && !key.empty(),
            fmt::format("{} '{}' is not KEY=VALUE: give one like size=8", option, argument));
    values[key] = trimmed(argument.substr(equals + 1));
  }
  std::vector<std::string> sorted;
  sorted.reserve(values.size());
  for (const auto& [key, value] : values) sorted.push_back(fmt::format("{}={}", key, value));
  return sorted;
}

void require_utf8(const char* options, const std::string& name, const std::vector<std::string>& arguments) {
  try {
    nlohmann::json::array({name, arguments}).dump();
  } catch (const nlohmann::json::type_error&) {
    throw UsageError(fmt::format("{} holds bytes that are not UTF-8: give UTF-8 text", options));
  }
}

}  // namespace prl
