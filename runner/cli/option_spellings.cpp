#include "runner/cli/option_spellings.hpp"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <array>

#include "runner/config/sb3_keywords.hpp"
#include "runner/config/spelling.hpp"
#include "runner/tabular/tabular_cells.hpp"

namespace prl {
namespace {

struct Shorthand {
  const char* name;
  const char* algorithm;
  const char* preset;
  Agreement agreement;
};

constexpr std::array kShorthands = {Shorthand{"a3c", "a2c", "default", Agreement::kHogwild},
                                    Shorthand{"impala", "vtrace", "default", Agreement::kNone},
                                    Shorthand{"ape-x", "dqn", "apex-default", Agreement::kNone}};

// The names of sb3-contrib's variants of PPO.
constexpr const char* kRecurrentPpo = "recurrent-ppo";
constexpr const char* kMaskablePpo = "maskable-ppo";

std::string environment_spelling(const std::string& text) {
  const std::string_view random = "RandomMdp-S";
  std::string table = plain_words(text);
  if (table.starts_with("ale/")) return "ALE/" + text.substr(text.find('/') + 1);
  const std::size_t actions = table.find("-a");
  if (!table.starts_with("randommdp-s") || actions == std::string::npos)
    return known_spelling(text, environment_names());
  table[actions + 1] = 'A';
  std::copy(random.begin(), random.end(), table.begin());
  return table;
}

std::string usual_spelling(const std::string& option, const std::string& type, const std::string& text) {
  for (const Sb3Keyword& keyword : sb3_keywords()) {
    const auto meaning = keyword.means.find(text);
    if (meaning != keyword.means.end() && option == option_name(keyword.same + keyword.sets)) return meaning->second;
  }
  if (option == "--algorithm") return known_spelling(text, algorithm_names());
  if (option == "--stop-at-return" && plain_words(text) == "none") return "";
  if (option == "--env") return environment_spelling(text);
  if (type == "N|auto" && plain_words(text) == "auto") return "auto";
  if (type == "N" || type == "N|auto") return plain_count(text);
  if (type == "WIDTHS" || type == "ROUNDS") return plain_list(text);
  double number = 0.0;
  if (type == "SCHEDULE" && CLI::detail::lexical_cast(text, number) && !text.empty())
    return "constant:" + plain_words(text);
  if (option == "--preset" || type == "COST" || type == "CODEC" || type == "SCHEDULE") return plain_words(text);
  return type.find('|') == std::string::npos ? text : known_spelling(text, CLI::detail::split(type, '|'));
}

}  // namespace

void accept_usual_spellings(CLI::App& command) {
  for (CLI::Option* option : command.get_options()) {
    const auto respell = [name = option->get_name(), type = option->get_type_name()](std::string& text) {
      text = usual_spelling(name, type, text);
      return std::string();
    };
    option->transform(CLI::Validator(respell, ""));
  }
}

std::vector<std::string> algorithm_names() {
  std::vector<std::string> names;
  for (const auto& name : rule_names()) names.emplace_back(name);
  for (const auto& name : tabular_rule_names()) names.emplace_back(name);
  for (const Shorthand& shorthand : kShorthands) names.emplace_back(shorthand.name);
  names.insert(names.end(), {kRecurrentPpo, kMaskablePpo});
  return names;
}

TrainOptions without_shorthand(TrainOptions options) {
  RunConfiguration& c = options.base;
  const auto unless_given = [&options](const char* option, auto& field, const auto& value) {
    if (!options.given.contains(option)) field = value;
  };
  if (options.algorithm == kRecurrentPpo && !options.sb3.policy) options.sb3.policy = "MlpLstmPolicy";
  if (options.sb3.policy || options.algorithm == kMaskablePpo) unless_given("--preset", c.preset, "sb3-defaults");
  if (options.algorithm == kRecurrentPpo || options.algorithm == kMaskablePpo) options.algorithm = "ppo";
  for (const Shorthand& shorthand : kShorthands) {
    if (options.algorithm != shorthand.name) continue;
    options.algorithm = shorthand.algorithm;
    unless_given("--env", c.environment, "CartPole-v1");
    unless_given("--preset", c.preset, shorthand.preset);
    unless_given("--collect", c.collect, CollectMode::kThreads);
    unless_given("--workers", c.workers, 2);
    unless_given("--schedule", c.schedule, Schedule::kFreeRunning);
    unless_given("--agreement", c.agreement, shorthand.agreement);
    if (!c.free_running() || c.agreement != shorthand.agreement) {
      throw UsageError(
          fmt::format("--algorithm {} means --schedule async --agreement {}: for another mode give --algorithm {}",
                      shorthand.name, name_of(shorthand.agreement), shorthand.algorithm));
    }
  }
  if (c.workers > 1 && c.collect == CollectMode::kSerial) unless_given("--collect", c.collect, CollectMode::kThreads);
  return options;
}

}  // namespace prl
