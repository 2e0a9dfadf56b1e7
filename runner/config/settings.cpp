#include "runner/config/settings.hpp"

#include <fmt/format.h>

#include <charconv>
#include <cstdlib>

#include "runner/config/run_configuration.hpp"
#include "runner/config/spelling.hpp"

namespace prl {
namespace {

[[noreturn]] void refuse_value(std::string_view option, const std::string& text, const char* expected) {
  throw UsageError(fmt::format("{} cannot be '{}': give {}", option, text, expected));
}

bool parsed_truth(std::string_view option, const std::string& text) {
  const std::set<std::string> on = {"true", "t", "yes", "y", "on", "1"};
  const std::set<std::string> off = {"false", "f", "no", "n", "off", "0"};
  const std::string word = plain_words(text);
  if (!on.contains(word) && !off.contains(word)) refuse_value(option, text, "true or false");
  return on.contains(word);
}

}  // namespace

template <typename Value>
Value parsed_value(std::string_view option, const std::string& text) {
  const char* const end = text.data() + text.size();
  if constexpr (std::is_same_v<Value, std::string>) {
    return text;
  } else if constexpr (std::is_same_v<Value, bool>) {
    return parsed_truth(option, text);
  } else if constexpr (std::is_integral_v<Value>) {
    Value count = 0;
    const auto [after, error] = std::from_chars(text.data() + (text.starts_with('+') ? 1 : 0), end, count);
    if (error != std::errc{} || after != end) refuse_value(option, text, "a whole number that is not too large");
    return count;
  } else {
    char* after = nullptr;
    const long double number = std::strtold(text.c_str(), &after);
    if (text.empty() || after != end) refuse_value(option, text, "a number");
    return static_cast<Value>(number);
  }
}

template <typename Value>
std::string number_text(Value value) {
  return fmt::format("{}", value);
}

template std::string parsed_value(std::string_view, const std::string&);
template bool parsed_value(std::string_view, const std::string&);
template int parsed_value(std::string_view, const std::string&);
template long parsed_value(std::string_view, const std::string&);
template std::uint64_t parsed_value(std::string_view, const std::string&);
template float parsed_value(std::string_view, const std::string&);
template double parsed_value(std::string_view, const std::string&);
template std::string number_text(bool);
template std::string number_text(int);
template std::string number_text(long);
template std::string number_text(float);
template std::string number_text(double);

bool Settings::is_from(std::string_view option, Source source) const {
  const auto found = entries.find(option);
  return found != entries.end() && found->second.source == source;
}

std::string Settings::text(std::string_view option) const {
  const auto found = entries.find(option);
  return found == entries.end() ? "" : found->second.texts.back();
}

void Settings::override_with(const Settings& later) {
  if (later.has("--steps") || later.has("--rounds")) {
    erase("--steps");
    erase("--rounds");
  }
  for (const auto& [option, entry] : later.entries) {
    Entry& own = entries[option];
    const std::vector<std::string> earlier = own.texts;
    own = entry;
    own.texts.insert(own.texts.begin(), earlier.begin(), earlier.end());
  }
  written.insert(later.written.begin(), later.written.end());
}

}  // namespace prl
