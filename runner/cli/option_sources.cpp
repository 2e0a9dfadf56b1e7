#include "runner/cli/option_sources.hpp"

#include <algorithm>
#include <map>
#include <span>

#include "runner/cli/cleanrl_options.hpp"
#include "runner/cli/option_spellings.hpp"
#include "runner/cli/resumed_options.hpp"
#include "runner/config/config_file.hpp"
#include "runner/config/spelling.hpp"
#include "runner/io/checkpoint_file.hpp"
#include "runner/tabular/tabular_cells.hpp"

namespace prl {
namespace {

using Words = std::vector<std::string>;

std::string name_in(const std::string& word) { return word.substr(0, word.find('=')); }

Words with_known_names(Words words, const Words& known) {
  for (std::string& word : words) {
    if (word == "--") break;
    const std::string name = name_in(word);
    if (!name.starts_with("--")) continue;
    // Both programs have this name. Stable-Baselines3's value is for all actions together, and prl's for each action.
    word =
        known_spelling(name == "--target_entropy" ? "--total-target-entropy" : name, known) + word.substr(name.size());
  }
  return words;
}

// Pairs each option with the value that follows it.
std::vector<std::pair<std::string, std::string>> options_in(const Words& words) {
  std::vector<std::pair<std::string, std::string>> options;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string name = name_in(words[i]);
    const std::string next = i + 1 < words.size() ? words[i + 1] : "";
    if (name.starts_with("--")) options.emplace_back(name, name == words[i] ? next : words[i].substr(name.size() + 1));
  }
  return options;
}

std::map<std::string, std::string> last_values(const Words& words) {
  const auto options = options_in(words);
  return {options.rbegin(), options.rend()};
}

// --steps and --rounds are one setting, so either overrides the other of an earlier source.
void append_source(Words& words, std::span<const std::string> later) {
  const auto is_length = [](const std::string& word) {
    return name_in(word) == "--steps" || name_in(word) == "--rounds";
  };
  if (std::any_of(later.begin(), later.end(), is_length)) std::erase_if(words, is_length);
  words.insert(words.end(), later.begin(), later.end());
}

// Splits an empty value like --record= into two words, or CLI11 would take the next option for the value.
Words with_empty_values(const Words& words) {
  Words split;
  for (const std::string& word : words) {
    const bool without_value = word.starts_with("--") && word.find('=') == word.size() - 1;
    split.push_back(without_value ? name_in(word) : word);
    if (without_value) split.emplace_back();
  }
  return split;
}

// CleanRL and Stable-Baselines3 write None for a PPO without a KL limit. The parser wants a number, as TRPO does.
void drop_target_kl_of_none(Words& words) {
  std::map<std::string, std::string> last;
  for (const auto& [name, value] : options_in(words)) last[name] = plain_words(value);
  if (last["--target-kl"] != "none" || last["--algorithm"] == "trpo") return;
  Words kept;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (name_in(words[i]) != "--target-kl") kept.push_back(words[i]);
    if (words[i] == "--target-kl") ++i;  // its value is the next word
  }
  words = kept;
}

// Reads one setting from the command line or a --config file, before the command's options are known.
std::string early_value(const Words& arguments, const std::string& setting) {
  std::string typed;
  std::string of_file;
  for (const auto& [name, value] : options_in(with_known_names(arguments, {"--config", "--" + setting}))) {
    if (name == "--" + setting) typed = value;
    if (name != "--config" || value.empty()) continue;
    if (const std::string text = text_from_toml(value, setting); !text.empty()) of_file = text;
  }
  return typed.empty() ? of_file : typed;
}

void read_resumed(const Words& arguments, const std::function<void(const Json&)>& read) {
  const std::string file = arguments.front() == "train" ? early_value(arguments, "resume") : "";
  if (!file.empty()) CheckpointFile("--resume", file).read_header(read);
}

bool is_tabular(const std::string& algorithm) {
  const auto names = tabular_rule_names();
  return std::find(names.begin(), names.end(), known_spelling(algorithm, algorithm_names())) != names.end();
}

// Each runner of tables has one of --agents and --envs, and takes the other for it. Returns "" for any other command.
std::string table_synonym(const Words& known) {
  if (std::ranges::count(known, "--step-size") == 0) return "";
  return std::ranges::count(known, "--agents") > 0 ? "--envs" : "--agents";
}

void replace_synonym(Words& words, const std::string& synonym) {
  for (std::string& word : words) {
    if (name_in(word) == synonym) word.replace(0, synonym.size(), synonym == "--envs" ? "--agents" : "--envs");
  }
}

}  // namespace

bool asks_for_table(const Words& arguments) {
  if (arguments.empty() || arguments.front() != "train") return false;
  std::string algorithm = early_value(arguments, "algorithm");
  if (algorithm.empty()) read_resumed(arguments, [&](const Json& header) { algorithm = resumed_algorithm(header); });
  return is_tabular(algorithm);
}

bool asks_for_rollouts(const Words& arguments) {
  bool rollouts = is_python_environment(early_value(arguments, "env")) ||
                  plain_words(early_value(arguments, "experience")) == "rollouts" ||
                  plain_words(early_value(arguments, "workers")) == "auto";
  // A resumed run goes on as it began.
  read_resumed(arguments, [&](const Json& header) {
    if (is_tabular(resumed_algorithm(header))) rollouts = header.at("settings").contains("/steps_per_round");
  });
  return rollouts;
}

bool names_table(const Words& parsed_words) {
  std::string algorithm;
  for (const auto& [name, value] : options_in(parsed_words)) {
    if (name == "--algorithm") algorithm = value;
  }
  return is_tabular(algorithm);
}

bool auto_implies_rollouts(const Words& arguments) {
  return plain_words(early_value(arguments, "workers")) == "auto" && early_value(arguments, "experience").empty() &&
         early_value(arguments, "resume").empty() && !is_python_environment(early_value(arguments, "env"));
}

Words from_all_sources(const Words& arguments, const Words& options) {
  Words known = options;
  const std::string synonym = table_synonym(options);
  if (!synonym.empty()) known.push_back(synonym);
  const Words typed = with_known_names(with_values_of_switches(arguments), known);
  Words words = {typed.front()};
  for (const auto& [name, value] : options_in(typed)) {
    if (name == "--config" && !value.empty()) append_source(words, options_from_toml(value, known));
  }
  append_source(words, std::span(typed).subspan(1));
  if (!synonym.empty()) replace_synonym(words, synonym);
  read_resumed(typed, [&words](const Json& header) {
    const Words resumed = resumed_options(header, last_values(words));
    words.insert(words.begin() + 1, resumed.begin(), resumed.end());
  });
  if (words.front() == "train") drop_target_kl_of_none(words);
  const Words implied = implied_by_cleanrl_options(last_values(words), written_names(arguments));
  words.insert(words.begin() + 1, implied.begin(), implied.end());
  return with_empty_values(words);
}

std::set<std::string> written_names(const Words& arguments) {
  std::set<std::string> names;
  for (const auto& [name, value] : options_in(with_known_names(with_values_of_switches(arguments), {"--config"}))) {
    names.insert(plain_words(name));
    if (name != "--config" || value.empty()) continue;
    for (const std::string& key : keys_of_toml(value)) names.insert("--" + plain_words(key));
  }
  return names;
}

}  // namespace prl
