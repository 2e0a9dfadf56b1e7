#include "runner/cli/cleanrl_options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <set>

#include "runner/cli/add_option.hpp"
#include "runner/cli/train_options.hpp"
#include "runner/config/mode_descriptor.hpp"
#include "runner/config/validation_parts.hpp"

namespace prl {
namespace {

struct LeftOutOption {
  const char* name;
  const char* counterpart;
};

// None of these changes what is learned.
constexpr std::array kLeftOutOptions = {LeftOutOption{"--cuda", "prl learns on a GPU only with --device cuda"},
                                        LeftOutOption{"--track", "--tensorboard DIR logs a run"},
                                        LeftOutOption{"--wandb-project-name", "--tensorboard DIR logs a run"},
                                        LeftOutOption{"--wandb-entity", "--tensorboard DIR logs a run"},
                                        LeftOutOption{"--capture-video", "prl records no videos"},
                                        LeftOutOption{"--upload-model", "prl uploads nothing"},
                                        LeftOutOption{"--hf-entity", "prl uploads nothing"}};

bool is_on(const std::string& value) {
  const std::set<std::string> off = {"false", "f", "no", "n", "off", "0"};
  return !off.contains(plain_words(value));
}

void warn_of_left_out_options(const CleanRlOptions& options, RunConfiguration& c) {
  for (const auto& [name, counterpart] : kLeftOutOptions) {
    const auto found = options.left_out.find(name);
    if (found == options.left_out.end()) continue;
    const std::optional<std::string>& value = found->second;
    if (!value || !is_on(*value)) continue;
    c.warnings.push_back(fmt::format("CleanRL's {} is left out: {}", name, counterpart));
  }
}

void warn_of_undivided_rollouts(int count, const TrainOptions& options, RunConfiguration& c) {
  const long shards = std::max(1, options.shards.value_or(mode_of(c).default_shards));
  const long parts = count * shards;
  if (c.environments % parts == 0) return;
  c.warnings.push_back(
      fmt::format("an LSTM's minibatches are whole rollouts, so {} environments cannot fill {} equal minibatches: "
                  "give --num-envs {} or a multiple of it",
                  c.environments, count, parts));
}

void set_number_of_minibatches(int count, const TrainOptions& options, RunConfiguration& c) {
  auto* const ppo = std::get_if<PpoSetting>(&c.rule);
  if (ppo == nullptr) throw UsageError(fmt::format("--num-minibatches is no setting of {}: omit it", c.algorithm()));
  require(count >= 1 && count <= c.steps_per_round,
          fmt::format("--num-minibatches is {}: give a whole number from 1 to the {} steps of a round", count,
                      c.steps_per_round));
  const int size = c.steps_per_round / count;
  if (options.given.contains("--minibatch") || (options.sb3.batch_size && c.preset != "cleanrl")) {
    if (ppo->minibatch == size) return;
    return note_override(options, "--minibatch", std::to_string(ppo->minibatch), "--num-minibatches", c.warnings);
  }
  ppo->minibatch = size;
  if (c.network.recurrent) return warn_of_undivided_rollouts(count, options, c);
  if (c.steps_per_round % size == 0) return;
  c.warnings.push_back(
      fmt::format("--num-minibatches {} does not divide the {} steps of a round: CleanRL adds a short minibatch, and "
                  "prl makes as many updates on minibatches of equal size",
                  count, c.steps_per_round));
}

void follow_cleanrl_ppo(const RulePreset& preset, const TrainOptions& options, RunConfiguration& c) {
  const bool resized = options.sb3.n_envs || options.sb3.n_steps;
  if (resized && !options.given.contains("--minibatch") && !options.cleanrl.num_minibatches) {
    set_number_of_minibatches(preset.steps_per_round / std::get<PpoSetting>(preset.setting).minibatch, options, c);
  }
  if (!options.steps || !options.written.contains("--total-timesteps") || options.written.contains("--steps")) return;
  c.rounds = *options.steps / c.steps_per_round;
  require(c.rounds > 0,
          fmt::format("CleanRL rounds --total-timesteps down to whole rounds: give at least {}", c.steps_per_round));
}

// The parts of the name are those of CleanRL's runs.
std::string name_of_saved_model(const std::map<std::string, std::string>& options) {
  std::string name;
  for (const char* option : {"--env", "--exp-name", "--seed"}) {
    const auto found = options.find(option);
    if (found != options.end()) name += found->second.substr(found->second.find_last_of(":/") + 1) + "__";
  }
  return fmt::format("{}{}.policy", name, std::time(nullptr));
}

void warn_of_dqn_differences(const TrainOptions& options, RunConfiguration& c) {
  const ExplorationSetting exploration = std::get<DqnSetting>(c.rule).exploration;
  if (options.given.contains("--epsilon-steps") || options.sb3.exploration_fraction) return;
  const long half = options.steps.value_or(c.steps()) / 2;
  if (exploration.kind != Exploration::kScheduled || exploration.decay_steps == half) return;
  c.warnings.push_back(
      fmt::format("epsilon falls over {} steps, whereas in CleanRL it falls over half of the run, which is {} steps: "
                  "for CleanRL's schedule give --exploration-fraction 0.5",
                  exploration.decay_steps, half));
}

}  // namespace

void add_cleanrl_options(CLI::App& command, CleanRlOptions& options) {
  command.option_defaults()->group("As in CleanRL (also --env-id, --num-envs, --clip-coef, --anneal-lr and others)");
  add_value(command, "--num-minibatches", options.num_minibatches, "N", "minibatches in each epoch (ppo)");
  add_value(command, "--train-frequency", options.train_frequency, "N", "steps of each environment per update (dqn)");
  add_value(command, "--save-model", options.save_model, "true|false",
            "--save-policy ENV__EXP-NAME__SEED__TIME.policy");
  add_value(command, "--exp-name", options.exp_name, "NAME", "a part of the name of that file");
  add_value(command, "--torch-deterministic", options.torch_deterministic, "VALUE",
            "any, since synchronous runs on the CPU always repeat");
  command.option_defaults()->group("Of CleanRL, and left out with a warning unless they are false");
  for (const auto& [name, counterpart] : kLeftOutOptions) {
    add_value(command, name, options.left_out[name], "VALUE", counterpart);
  }
}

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

std::vector<std::string> implied_by_cleanrl_options(std::map<std::string, std::string> last,
                                                    const std::set<std::string>& written) {
  std::vector<std::string> words;
  if (last.contains("--save-model") && is_on(last["--save-model"]) && !last.contains("--save-policy")) {
    words.push_back("--save-policy=" + name_of_saved_model(last));
  }
  const bool is_dqn = plain_words(last["--preset"]) == "cleanrl" && plain_words(last["--algorithm"]) == "dqn";
  const bool has_schedule = last.contains("--epsilon-steps") || last.contains("--exploration-fraction");
  if (is_dqn && !has_schedule && written.contains("--total-timesteps"))
    words.emplace_back("--exploration-fraction=0.5");
  return words;
}

void translate_train_frequency(TrainOptions& options) {
  if (!options.cleanrl.train_frequency) return;
  const int steps = *options.cleanrl.train_frequency;
  require(options.algorithm == "dqn", fmt::format("--train-frequency is no setting of {}: omit it", options.algorithm));
  require(steps >= 1, fmt::format("--train-frequency is {}: give a whole number of at least 1", steps));
  require(!options.sb3.train_freq && !options.sb3.gradient_steps,
          "--train-frequency sets both --train-freq and --gradient-steps: give it or them");
  options.sb3.train_freq = steps;
  options.sb3.gradient_steps = 1;
}

void apply_cleanrl_options(const RulePreset& preset, const TrainOptions& options, RunConfiguration& configuration) {
  warn_of_left_out_options(options.cleanrl, configuration);
  if (const auto& count = options.cleanrl.num_minibatches) set_number_of_minibatches(*count, options, configuration);
  if (preset.name != "cleanrl") return;
  if (std::holds_alternative<PpoSetting>(preset.setting)) follow_cleanrl_ppo(preset, options, configuration);
  if (std::holds_alternative<DqnSetting>(preset.setting)) warn_of_dqn_differences(options, configuration);
}

}  // namespace prl
