// Turns CleanRL's options into prl's own.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <set>

#include "runner/cli/configure_steps.hpp"
#include "runner/config/mode_descriptor.hpp"
#include "runner/config/option_table.hpp"
#include "runner/config/spelling.hpp"
#include "runner/config/validation_parts.hpp"

namespace prl {
namespace {

bool is_on(const std::string& value) {
  const std::set<std::string> off = {"false", "f", "no", "n", "off", "0"};
  return !off.contains(plain_words(value));
}

// None of these changes what is learned.
void warn_of_left_out_options(RunConfiguration& c) {
  for (const Option& option : train_options(Training::kNetwork).rows) {
    if (option.group != kLeftOutGroup || !c.settings.has(option.name) || !is_on(c.settings.text(option.name))) continue;
    c.warnings.push_back(fmt::format("CleanRL's {} is left out: {}", option.name, option.help));
  }
}

void warn_of_undivided_rollouts(int count, RunConfiguration& c) {
  const long shards = std::max(1, c.settings.get<int>("--shards").value_or(c.mode.default_shards));
  const long parts = count * shards;
  if (c.environments % parts == 0) return;
  c.warnings.push_back(
      fmt::format("an LSTM's minibatches are whole rollouts, so {} environments cannot fill {} equal minibatches: "
                  "give --num-envs {} or a multiple of it",
                  c.environments, count, parts));
}

void set_number_of_minibatches(int count, RunConfiguration& c) {
  auto* const ppo = std::get_if<PpoSetting>(&c.rule);
  if (ppo == nullptr) throw UsageError(fmt::format("--num-minibatches is no setting of {}: omit it", c.algorithm()));
  require(count >= 1 && count <= c.steps_per_round,
          fmt::format("--num-minibatches is {}: give a whole number from 1 to the {} steps of a round", count,
                      c.steps_per_round));
  const int size = c.steps_per_round / count;
  if (c.settings.given("--minibatch") || (c.settings.has("--batch-size") && c.preset != "cleanrl")) {
    if (ppo->minibatch == size) return;
    return note_override("--minibatch", std::to_string(ppo->minibatch), "--num-minibatches", c);
  }
  ppo->minibatch = size;
  if (c.network.recurrent) return warn_of_undivided_rollouts(count, c);
  if (c.steps_per_round % size == 0) return;
  c.warnings.push_back(
      fmt::format("--num-minibatches {} does not divide the {} steps of a round: CleanRL adds a short minibatch, and "
                  "prl makes as many updates on minibatches of equal size",
                  count, c.steps_per_round));
}

void follow_cleanrl_ppo(const RulePreset& preset, RunConfiguration& c) {
  const bool resized = c.settings.has("--n-envs") || c.settings.has("--n-steps");
  if (resized && !c.settings.given("--minibatch") && !c.settings.has("--num-minibatches")) {
    set_number_of_minibatches(preset.steps_per_round / std::get<PpoSetting>(preset.setting).minibatch, c);
  }
  const std::optional<long> steps = c.settings.get<long>("--steps");
  if (!steps || !c.settings.written.contains("--total-timesteps") || c.settings.written.contains("--steps")) return;
  c.rounds = *steps / c.steps_per_round;
  require(c.rounds > 0,
          fmt::format("CleanRL rounds --total-timesteps down to whole rounds: give at least {}", c.steps_per_round));
}

// The parts of the name are those of CleanRL's runs.
std::string name_of_saved_model(const Settings& settings) {
  std::string name;
  for (const char* option : {"--env", "--exp-name", "--seed"}) {
    const std::string text = settings.text(option);
    if (settings.has(option)) name += text.substr(text.find_last_of(":/") + 1) + "__";
  }
  return fmt::format("{}{}.policy", name, std::time(nullptr));
}

void warn_of_dqn_differences(RunConfiguration& c) {
  const ExplorationSetting exploration = std::get<DqnSetting>(c.rule).exploration;
  if (c.settings.given("--epsilon-steps") || c.settings.has("--exploration-fraction")) return;
  const long half = c.settings.get<long>("--steps").value_or(c.steps()) / 2;
  if (exploration.kind != Exploration::kScheduled || exploration.decay_steps == half) return;
  c.warnings.push_back(
      fmt::format("epsilon falls over {} steps, whereas in CleanRL it falls over half of the run, which is {} steps: "
                  "for CleanRL's schedule give --exploration-fraction 0.5",
                  exploration.decay_steps, half));
}

}  // namespace

std::vector<std::string> with_values_of_switches(std::vector<std::string> words) {
  const std::set<std::string> switches = {"--anneal-lr",           "--norm-adv",   "--clip-vloss",
                                          "--torch-deterministic", "--cuda",       "--track",
                                          "--capture-video",       "--save-model", "--upload-model"};
  const std::string negation = "--no-";
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string word = plain_words(words[i].substr(0, words[i].find('=')));
    const bool negated = word.starts_with(negation);
    const std::string name = negated ? "--" + word.substr(negation.size()) : word;
    if (!switches.contains(name)) continue;
    const bool value_follows = i + 1 < words.size() && !words[i + 1].starts_with("--");
    const bool has_value = value_follows || words[i].find('=') != std::string::npos;
    require(!negated || !has_value, fmt::format("{} takes no value: give it alone, or {} true or false", word, name));
    if (!has_value) words[i] = name + (negated ? "=false" : "=true");
  }
  return words;
}

void imply_by_cleanrl_options(Settings& settings) {
  if (settings.text("--save-model") == "true") settings.imply("--save-policy", name_of_saved_model(settings));
  const bool is_dqn = settings.text("--preset") == "cleanrl" && settings.text("--algorithm") == "dqn";
  if (is_dqn && !settings.has("--epsilon-steps") && settings.written.contains("--total-timesteps")) {
    settings.imply("--exploration-fraction", 0.5);
  }
}

void translate_train_frequency(RunConfiguration& c) {
  const std::optional<int> steps = c.settings.get<int>("--train-frequency");
  if (!steps) return;
  require(c.algorithm() == "dqn", fmt::format("--train-frequency is no setting of {}: omit it", c.algorithm()));
  require(*steps >= 1, fmt::format("--train-frequency is {}: give a whole number of at least 1", *steps));
  require(!c.settings.has("--train-freq") && !c.settings.has("--gradient-steps"),
          "--train-frequency sets both --train-freq and --gradient-steps: give it or them");
  c.settings.imply("--train-freq", *steps);
  c.settings.imply("--gradient-steps", 1);
}

void apply_cleanrl_options(const RulePreset& preset, RunConfiguration& c) {
  warn_of_left_out_options(c);
  if (const auto count = c.settings.get<int>("--num-minibatches")) set_number_of_minibatches(*count, c);
  if (preset.name != "cleanrl") return;
  if (std::holds_alternative<PpoSetting>(preset.setting)) follow_cleanrl_ppo(preset, c);
  if (std::holds_alternative<DqnSetting>(preset.setting)) warn_of_dqn_differences(c);
}

}  // namespace prl
