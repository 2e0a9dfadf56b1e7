// One option of a command. Its parsing, its help, its range, its field in records and its part in a checkpoint all
// follow from this description. option_table.cpp has those of `prl train`.
#pragma once

#include <array>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <limits>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "algorithms/setting_field.hpp"
#include "runner/config/settings.hpp"

namespace prl {

// Insertion-ordered, so that records read top-down.
using Json = nlohmann::ordered_json;

// The member that holds an option's value. The member must outlive this object.
struct OptionValue {
  std::string type;   // as --help shows it: N, X, FILE, true|false, ...; empty for a switch that stands alone
  Json current = {};  // when this object was made
  // Throws UsageError. It is null for an option without a member, which is read from the settings by its name.
  std::function<void(const std::string& option, const std::string& text)> set = {};
};

template <typename Value>
OptionValue value_of(Value& member) {
  const auto set = [&member](const std::string& option, const std::string& text) {
    member = parsed_value<Value>(option, text);
  };
  if (std::is_same_v<Value, bool>) return {"true|false", member, set};
  if (std::is_same_v<Value, std::string>) return {"NAME", member, set};
  return {std::is_integral_v<Value> ? "N" : "X", member, set};
}

template <typename Value>
OptionValue value_of(std::optional<Value>& member) {
  const auto set = [&member](const std::string& option, const std::string& text) {
    member = parsed_value<Value>(option, text);
  };
  return {std::is_integral_v<Value> ? "N" : "X", member ? Json(*member) : Json(), set};
}

OptionValue value_of(std::filesystem::path& member);
OptionValue value_of(const ChoiceField& choice);
OptionValue value_of(const SettingField& field);

// The names are in the order of the enumeration.
template <typename Enumeration>
OptionValue choice_of(Enumeration& member, std::vector<std::string_view> names) {
  return value_of(choice_field("", member, std::move(names), ""));
}

template <typename Enumeration, std::size_t Count>
OptionValue choice_of(Enumeration& member, const std::array<std::string_view, Count>& names) {
  return choice_of(member, std::vector(names.begin(), names.end()));
}

inline OptionValue without_member(std::string type) { return {std::move(type)}; }

// What --resume takes from a checkpoint for an option that the command omits.
enum class Resume : std::uint8_t {
  kNever,
  kWithMode,  // unless the command names --collect, and so describes a mode of its own
  kAlways,
  kDefining,  // always, and another value is refused, since the result depends on it
};

struct Option {
  std::string name;
  OptionValue value;
  std::string help;  // the default is appended, unless this ends with a bracket
  std::string_view group = {};
  std::string default_text = {};  // of an option without a member
  bool is_common = false;         // --help shows it, and not only --help-all
  bool is_hidden = false;         // no help shows it, since it has no effect
  bool repeats = false;           // every value counts, and not only the last
  long least = std::numeric_limits<long>::min();
  std::uint64_t most = std::numeric_limits<long>::max();
  bool is_recorded = false;
  std::string key = {};  // in a record's configuration, with / between levels
  Resume resume = Resume::kNever;
  bool is_of_mode = false;
  std::string_view misplaced = {};
  std::optional<Json> record_value = {};
  std::optional<Json> checkpoint_value = {};

  // The name as records and TOML files spell it.
  std::string setting() const;
  bool is_hyperparameter() const { return key.starts_with("hyperparameters/"); }
  const Json& stored() const { return checkpoint_value ? *checkpoint_value : value.current; }

  // The following methods describe a row, and can be chained.
  Option& common();
  Option& hidden();
  Option& repeating();
  Option& typed(std::string type);
  Option& by_default(std::string text);
  Option& range(long low, std::uint64_t high = std::numeric_limits<long>::max());
  Option& recorded(std::string other_key = {});
  Option& recorded_if(bool applies);
  Option& resumed(Resume when);
  Option& defining(std::string other_key = {}) { return recorded(std::move(other_key)).resumed(Resume::kDefining); }
  // An option of the parallel mode. If only some modes take it (launch/mode_table.cpp), the others refuse another value
  // than the default with `error`, in which {} stands for the value.
  Option& of_mode(std::string_view error = {});
  // Sets the value for records or for checkpoints, where they do not hold it as the member does.
  Option& in_record(Json other);
  Option& in_checkpoint(Json other);
};

class OptionList {
 public:
  void begin_group(std::string_view title) { group_ = title; }
  // The reference lasts until the next option is added.
  Option& add(std::string name, OptionValue value, std::string help);
  // Null if there is none of that name.
  const Option* find(std::string_view name) const;
  Option& at(std::string_view name);
  std::vector<std::string> names() const;

  // Gives the members the values of the settings. Throws UsageError.
  void apply(const Settings& settings) const;
  // Throws UsageError for a member that is out of its range.
  void check_ranges() const;

  std::vector<Option> rows;

 private:
  std::string_view group_ = "Options";
};

// A value as an option takes it.
std::string option_text(const Json& value);

// Brings a value from the forms that people type (spelling.hpp) into the plain one, and checks its type and its range.
// Throws UsageError.
std::string checked_text(const Option& option, const std::string& text);

// "1,50,100" as {1, 50, 100}; empty unless every part is a whole number.
std::vector<int> whole_numbers_in(std::string_view text);

}  // namespace prl
