// The values that a command's options were given, as text, each with its source.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

namespace prl {

class CheckpointFile;
struct Policy;

// Each source overrides those before it, and all override the preset, which overrides an option's default.
// A value is implied if another option stands for it, as --algorithm a3c does for --workers 2.
enum class Source : std::uint8_t { kImplied, kCheckpoint, kFile, kCommandLine };

// Reads a bool, a number or a string. Throws UsageError, which names the option.
template <typename Value>
Value parsed_value(std::string_view option, const std::string& text);

// The text from which parsed_value() gives the same bool or number again.
template <typename Value>
std::string number_text(Value value);

// Options are named as on the command line, like "--queue-depth".
class Settings {
 public:
  struct Entry {
    std::vector<std::string> texts;  // the last one counts, unless the option repeats
    Source source = Source::kCommandLine;
    std::string key = {};    // as a file spells it
    std::string place = {};  // that file and line
  };
  using Entries = std::map<std::string, Entry, std::less<>>;

  bool has(std::string_view option) const { return entries.contains(option); }
  // Whether the option has a value that is not merely implied.
  bool given(std::string_view option) const { return has(option) && !is_from(option, Source::kImplied); }
  bool is_from(std::string_view option, Source source) const;
  // Empty if the option has no value.
  std::string text(std::string_view option) const;

  template <typename Value>
  std::optional<Value> get(std::string_view option) const {
    if (!has(option)) return std::nullopt;
    return parsed_value<Value>(option, text(option));
  }

  template <typename Value>
  void set(std::string_view option, const Value& value, Source source = Source::kCommandLine) {
    if constexpr (std::is_arithmetic_v<Value>) {
      set(option, number_text(value), source);
    } else {
      entries[std::string(option)] = {{std::string(std::string_view(value))}, source};
    }
  }

  // Sets an option that has no value yet.
  template <typename Value>
  void imply(std::string_view option, const Value& value) {
    if (!has(option)) set(option, value, Source::kImplied);
  }

  void erase(std::string_view option) { entries.erase(std::string(option)); }

  // Puts the values of a later source over these. --steps and --rounds are one setting, so either overrides both.
  void override_with(const Settings& later);

  Entries entries;
  // The names that the user chose, in lower case and with hyphens. They tell --total-timesteps from --steps.
  std::set<std::string> written;
  // The files of --resume, --learner-from and --initial-policy. Each is read once, and is null if none is named.
  std::shared_ptr<const CheckpointFile> resumed;
  std::shared_ptr<const CheckpointFile> learner;
  std::shared_ptr<const Policy> initial_policy;
};

}  // namespace prl
