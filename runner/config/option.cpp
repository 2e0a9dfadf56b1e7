#include "runner/config/option.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <sstream>

#include "runner/config/sb3_keywords.hpp"
#include "runner/config/spelling.hpp"
#include "runner/config/validation_parts.hpp"

namespace prl {
namespace {

std::vector<int> parsed_widths(const std::string& option, const std::string& text) {
  constexpr int kWidest = 65536;
  if (text == "none") return {};
  std::vector<int> widths = whole_numbers_in(text);
  const auto fits = [](int width) { return width >= 1 && width <= kWidest; };
  require(!widths.empty() && std::ranges::all_of(widths, fits),
          fmt::format("{} '{}': give widths from 1 to {} with commas between, like 256,256", option, text, kWidest));
  return widths;
}

void check_range(const Option& option, const std::string& digits) {
  // A long double holds every 64-bit integer exactly.
  const long double count = std::strtold(digits.c_str(), nullptr);
  if (count >= static_cast<long double>(option.least) && count <= static_cast<long double>(option.most)) return;
  const bool has_most = option.most != std::numeric_limits<long>::max();
  std::string range = "that is not too large";
  if (has_most) {
    range = fmt::format("from {} to {}", option.least, option.most);
  } else if (option.least >= 0 && count < static_cast<long double>(option.least)) {
    range = fmt::format("of at least {}", option.least);
  }
  throw UsageError(fmt::format("{} is {:.60}: give a whole number {}", option.name, digits, range));
}

std::string checked_count(const Option& option, const std::string& text) {
  const std::string count = plain_count(text);
  const std::string digits = count.substr(count.starts_with('-') || count.starts_with('+') ? 1 : 0);
  const char* const alternative = option.value.type == "N" ? "" : ", or auto";
  require(
      !digits.empty() && digits.find_first_not_of("0123456789") == std::string::npos,
      fmt::format("{} cannot be '{}': give a whole number that is not too large{}", option.name, text, alternative));
  check_range(option, count);
  return count;
}

bool is_plain_number(const std::string& text) {
  char* end = nullptr;
  std::strtod(text.c_str(), &end);
  return !text.empty() && *end == '\0';
}

std::vector<std::string> choices_in(const std::string& type) {
  std::vector<std::string> choices;
  std::istringstream parts(type);
  for (std::string choice; std::getline(parts, choice, '|');) choices.push_back(choice);
  return choices;
}

std::string environment_spelling(const std::string& text) {
  const std::string_view random = "RandomMdp-S";
  std::string table = plain_words(text);
  if (table.starts_with("ale/")) return "ALE/" + text.substr(text.find('/') + 1);
  const std::size_t actions = table.find("-a");
  if (!table.starts_with("randommdp-s") || actions == std::string::npos) {
    return known_spelling(text, environment_names());
  }
  table[actions + 1] = 'A';
  std::ranges::copy(random, table.begin());
  return table;
}

}  // namespace

OptionValue value_of(std::filesystem::path& member) {
  return {"FILE", member.string(), [&member](const std::string&, const std::string& text) { member = text; }};
}

OptionValue value_of(const ChoiceField& choice) {
  const auto set = [choice](const std::string& option, const std::string& text) {
    const auto found = std::ranges::find(choice.names, text);
    if (found == choice.names.end()) {
      throw UsageError(unknown_name(option, text, {choice.names.begin(), choice.names.end()}));
    }
    choice.choose(static_cast<std::size_t>(found - choice.names.begin()));
  };
  return {fmt::format("{}", fmt::join(choice.names, "|")), choice.names.at(choice.index()), set};
}

OptionValue value_of(const SettingField& field) {
  if (auto* const* count = std::get_if<int*>(&field.value)) return value_of(**count);
  if (auto* const* truth = std::get_if<bool*>(&field.value)) return value_of(**truth);
  if (auto* const* number = std::get_if<float*>(&field.value)) {
    OptionValue value = value_of(**number);
    value.current = std::stod(number_text(**number));  // 0.0003, and not the 0.0003000000142 that it widens to
    return value;
  }
  if (auto* const* schedule = std::get_if<std::string*>(&field.value)) {
    OptionValue value = value_of(**schedule);
    value.type = "SCHEDULE";
    return value;
  }
  if (auto* const* widths = std::get_if<std::vector<int>*>(&field.value)) {
    const auto set = [&member = **widths](const std::string& option, const std::string& text) {
      member = parsed_widths(option, text);
    };
    return {"WIDTHS", **widths, set};
  }
  return value_of(std::get<ChoiceField>(field.value));
}

std::string Option::setting() const {
  std::string text = name.substr(2);
  std::ranges::replace(text, '-', '_');
  return text;
}

Option& Option::common() {
  is_common = true;
  return *this;
}

Option& Option::hidden() {
  is_hidden = true;
  return *this;
}

Option& Option::repeating() {
  repeats = true;
  return *this;
}

Option& Option::typed(std::string type) {
  value.type = std::move(type);
  return *this;
}

Option& Option::by_default(std::string text) {
  default_text = std::move(text);
  return *this;
}

Option& Option::range(long low, std::uint64_t high) {
  least = low;
  most = high;
  return *this;
}

Option& Option::recorded(std::string other_key) {
  if (!other_key.empty()) key = std::move(other_key);
  return recorded_if(true);
}

Option& Option::recorded_if(bool applies) {
  is_recorded = applies;
  return *this;
}

Option& Option::resumed(Resume when) {
  resume = when;
  return *this;
}

Option& Option::of_mode(std::string_view error) {
  is_of_mode = true;
  misplaced = error;
  return recorded().resumed(Resume::kWithMode);
}

Option& Option::in_record(Json other) {
  record_value.emplace(std::move(other));
  return *this;
}

Option& Option::in_checkpoint(Json other) {
  checkpoint_value.emplace(std::move(other));
  return *this;
}

Option& OptionList::add(std::string name, OptionValue value, std::string help) {
  rows.push_back({std::move(name), std::move(value), std::move(help), group_});
  rows.back().key = rows.back().setting();
  return rows.back();
}

const Option* OptionList::find(std::string_view name) const {
  const auto found = std::ranges::find(rows, name, &Option::name);
  return found == rows.end() ? nullptr : &*found;
}

Option& OptionList::at(std::string_view name) {
  return rows.at(static_cast<std::size_t>(std::ranges::find(rows, name, &Option::name) - rows.begin()));
}

std::vector<std::string> OptionList::names() const {
  std::vector<std::string> all;
  all.reserve(rows.size());
  for (const Option& option : rows) all.push_back(option.name);
  std::ranges::sort(all);
  return all;
}

void OptionList::apply(const Settings& settings) const {
  for (const Option& option : rows) {
    if (!option.value.set || !settings.has(option.name)) continue;
    if (!option.repeats) {
      option.value.set(option.name, settings.text(option.name));
      continue;
    }
    for (const std::string& text : settings.entries.at(option.name).texts) option.value.set(option.name, text);
  }
}

void OptionList::check_ranges() const {
  for (const Option& option : rows) {
    if (option.value.current.is_number_integer()) check_range(option, option.value.current.dump());
  }
}

std::string option_text(const Json& value) { return value.is_string() ? value.get<std::string>() : value.dump(); }

std::string checked_text(const Option& option, const std::string& text) {
  const std::string& type = option.value.type;
  for (const Sb3Keyword& keyword : sb3_keywords()) {
    const auto meaning = keyword.means.find(text);
    if (meaning == keyword.means.end()) continue;
    if (option.name == option_name(keyword.same + keyword.sets)) return meaning->second;
  }
  if (option.name == "--env") return environment_spelling(text);
  if (type == "N|auto" && plain_words(text) == "auto") return "auto";
  if (type == "N" || type == "N|auto") return checked_count(option, text);
  if (type == "X") parsed_value<double>(option.name, text);
  if (type == "true|false" || type.empty()) return number_text(parsed_value<bool>(option.name, text));
  if (type == "FILE" || type == "DIR") require(!text.empty(), option.name + ": give a file name");
  if (type == "WIDTHS" || type == "ROUNDS") return plain_list(text);
  if (type == "SCHEDULE" && is_plain_number(text)) return "constant:" + plain_words(text);
  if (option.name == "--preset" || type == "COST" || type == "CODEC" || type == "SCHEDULE") return plain_words(text);
  return type.find('|') == std::string::npos ? text : known_spelling(text, choices_in(type));
}

std::vector<int> whole_numbers_in(std::string_view text) {
  std::vector<int> numbers;
  for (std::size_t begin = 0; begin <= text.size();) {
    const std::size_t end = std::min(text.find(',', begin), text.size());
    const auto [after, error] = std::from_chars(text.data() + begin, text.data() + end, numbers.emplace_back());
    if (error != std::errc{} || after != text.data() + end) return {};
    begin = end + 1;
  }
  return numbers;
}

}  // namespace prl
