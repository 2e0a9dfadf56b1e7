#include "runner/cli/command_line.hpp"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <map>
#include <sstream>

#include "runner/config/spelling.hpp"
#include "runner/config/validation_parts.hpp"

namespace prl {
namespace {

constexpr std::size_t kNameColumns = 26;
constexpr std::size_t kAllColumns = 80;

// The words after the command's name, with the options' own names. Notes the names that were written.
std::vector<std::string> with_known_names(const std::vector<std::string>& arguments,
                                          const std::vector<std::string>& known, Settings& settings) {
  std::vector<std::string> words;
  bool has_names = true;
  for (const std::string& word : std::span(arguments).subspan(1)) {
    if (word == "--") has_names = false;
    if (!has_names || !word.starts_with("--")) {
      words.push_back(word);
      continue;
    }
    std::string name = word.substr(0, word.find('='));
    const std::string rest = word.substr(name.size());
    settings.written.insert(plain_words(name));
    // Both programs have this name. Stable-Baselines3's value is for all actions together, and prl's for each action.
    if (name == "--target_entropy") {
      settings.written.insert(name);
      name = "--total-target-entropy";
    }
    // After --record= the parser would take the next option for the value.
    words.push_back(known_spelling(name, known) + (rest == "=" ? "" : rest));
    if (rest == "=") words.emplace_back();
  }
  return words;
}

CLI::Option* add_to_parser(const Command& command, const Option& option, CLI::App& parser) {
  if (option.value.type.empty()) return parser.add_flag(option.name == "--help" ? "-h,--help" : option.name);
  if (option.name != command.positional) return parser.add_option(option.name)->type_name(option.value.type);
  return parser.add_option(option.name + ",words")->expected(1, -1)->allow_extra_args();
}

std::filesystem::path resolved_path(const std::filesystem::path& path) {
  std::error_code error;
  const auto real = std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
  return error ? path : real;
}

bool may_replace(const std::string& output, const std::string& input) {
  if (output == "--checkpoint") return input == "--resume" || input == "--learner-from";
  return output == "--save-policy" && input == "--initial-policy";
}

std::string help_of(const Option& option) {
  std::string name = option.name == "--help" ? "-h,--help" : option.name;
  if (!option.value.type.empty()) name += ' ' + option.value.type;
  const std::string usual = option.stored().empty() ? option.default_text : option_text(option.stored());
  const bool shows_default = !usual.empty() && !option.value.type.empty() && !option.help.ends_with(']');
  return help_columns(name, shows_default ? fmt::format("{} [{}]", option.help, usual) : option.help);
}

}  // namespace

Settings parse_command_line(const Command& command, const OptionList& options,
                            const std::vector<std::string>& arguments) {
  CLI::App parser;
  parser.set_help_flag();
  parser.allow_extras();
  std::map<std::string, const CLI::Option*> parsed;
  for (const Option& option : options.rows) {
    parsed[option.name] = add_to_parser(command, option, parser)->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  }
  Settings settings;
  std::vector<std::string> words = with_known_names(arguments, options.names(), settings);
  std::ranges::reverse(words);  // CLI11 takes them from the back
  try {
    parser.parse(words);
  } catch (const CLI::ParseError& error) {
    throw UsageError(fmt::format("{}; see prl {} --help", error.what(), command.name));
  }
  for (const auto& [name, option] : parsed) {
    if (!option->results().empty()) settings.entries[name] = {option->results()};
  }
  for (const std::string& word : parser.remaining()) {
    if (word == "--") continue;
    const std::string name = word.substr(0, word.find('='));
    require(!parsed.contains(name), fmt::format("prl {} takes no options after --: omit it", command.name));
    settings.set(name, "");
    break;
  }
  return settings;
}

void check_settings(const Command& command, const OptionList& options, Settings& settings) {
  for (const auto& [name, entry] : settings.entries) {
    if (options.find(name) != nullptr) continue;
    const std::string hint = suggestion(name, options.names(), fmt::format("see prl {} --help", command.name));
    throw UsageError(fmt::format("prl {} has no option '{}': {}", command.name, name, hint));
  }
  for (auto& [name, entry] : settings.entries) {
    const Option& option = *options.find(name);
    if (!option.repeats) entry.texts.erase(entry.texts.begin(), entry.texts.end() - 1);
    for (std::string& text : entry.texts) text = checked_text(option, text);
  }
}

void require_distinct_files(const OptionList& options, const Settings& settings) {
  const std::set<std::string> writing = {"--checkpoint", "--record", "--save-policy", "--save-best-policy", "--trace"};
  using NamedFiles = std::vector<std::pair<std::string, std::string>>;
  NamedFiles outputs;
  NamedFiles others;
  for (const auto& [name, entry] : settings.entries) {
    for (const std::string& text : entry.texts) {
      const bool names_code = (name == "--env" || name == "--network") && text.starts_with("py:");
      if (names_code) others.emplace_back(name, text.substr(3, text.rfind(':') - 3));
      if (options.find(name)->value.type != "FILE") continue;
      (writing.contains(name) ? outputs : others).emplace_back(name, text);
    }
  }
  for (const auto& [option, path] : outputs) {
    for (const auto& [other, other_path] : others) {
      if (may_replace(option, other) || resolved_path(path) != resolved_path(other_path)) continue;
      throw UsageError(fmt::format("{} and {} are both {}: give two files", other, option, path));
    }
    others.emplace_back(option, path);
  }
}

std::string help_columns(const std::string& name, const std::string& description) {
  std::string text = "  " + name;
  if (text.size() > kAllColumns) text.insert(text.rfind('|', kAllColumns - 1) + 1, "\n      ");
  if (text.size() + 1 > kNameColumns) text += '\n' + std::string(kNameColumns, ' ');
  if (text.size() < kNameColumns) text.resize(kNameColumns, ' ');
  std::size_t column = kNameColumns;
  std::istringstream words(description);
  for (std::string word; words >> word;) {
    const bool first = column == kNameColumns;
    if (!first && column + 1 + word.size() > kAllColumns) {
      text += '\n' + std::string(kNameColumns, ' ');
      column = kNameColumns;
    } else if (!first) {
      text += ' ';
      ++column;
    }
    text += word;
    column += word.size();
  }
  return text + '\n';
}

std::string help_text(const Command& command, const OptionList& options, bool all) {
  std::vector<std::string_view> groups;
  std::map<std::string_view, std::string> sections;
  for (const Option& option : options.rows) {
    if (option.is_hidden || (!all && !option.is_common)) continue;
    if (!sections.contains(option.group)) groups.push_back(option.group);
    sections[option.group] += help_of(option);
  }
  const char* const files = command.positional.empty() ? "" : " FILE...";
  std::string text = fmt::format("{}\nUsage: prl {} [OPTIONS]{}\n", command.description, command.name, files);
  for (const std::string_view group : groups) text += fmt::format("\n{}:\n{}", group, sections[group]);
  return command.footer.empty() ? text : fmt::format("{}\n{}\n", text, command.footer);
}

std::optional<Settings> read_command(const Command& command, OptionList options,
                                     const std::vector<std::string>& arguments) {
  options.add("--help", without_member(""), "show these options");
  Settings settings = parse_command_line(command, options, arguments);
  if (settings.has("--help")) {
    fmt::print("{}", help_text(command, options, true));
    return std::nullopt;
  }
  check_settings(command, options, settings);
  require_distinct_files(options, settings);
  options.apply(settings);
  return settings;
}

}  // namespace prl
