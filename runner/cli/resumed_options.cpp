#include "runner/cli/resumed_options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <sstream>

#include "algorithms/networks/network_setting.hpp"
#include "runner/cli/option_spellings.hpp"
#include "runner/config/keyword_arguments.hpp"
#include "runner/config/mode_fields.hpp"
#include "runner/config/spelling.hpp"
#include "runner/io/measured_progress.hpp"
#include "runner/io/saved_arguments.hpp"
#include "runner/loop/target_return.hpp"
#include "runner/tabular/tabular_record.hpp"

namespace prl {
namespace {

using Options = std::map<std::string, std::string>;

constexpr std::array kDefining = {
    "algorithm",       "publish_weights",   "shards", "steps_per_round", "warmup_rounds", "seed",
    "solved_return",   "max_episode_steps", "lag",    "experience",      "agents",        "pool",
    "rescale_actions", "stagger_resets"};

// These options are taken from the checkpoint together with the fields of the mode.
constexpr std::array kBesideMode = {"evaluation_threads", "step_cost",     "reset_cost", "slow_worker",
                                    "cost_rounds",        "local_updates", "batch"};

// These options are taken in whichever mode the run goes on.
constexpr std::array kOfEveryMode = {"preset",     "steps",         "stop_at_return", "stop_at_error",
                                     "look_every", "record_points", "final_episodes"};

// These options are taken for a Python environment.
constexpr std::array kOfPythonEnvironment = {
    "autoreset",         "log_info",        "env_timeout",       "evaluation_instances", "first_worker_index",
    "worker_index_base", "evaluation_envs", "env_close_timeout", "instances_per_process"};

// These options say only who does the work, in the modes that are bitwise identical to the serial run.
constexpr std::array kPlacingWork = {"--collect",    "--learner-threads",    "--agreement",
                                     "--all-reduce", "--inference",          "--broadcast",
                                     "--grain",      "--threads-per-worker", "--balance"};

void take(const Json& from, const std::string& key, const std::string& option, Options& options) {
  if (!from.contains(key) || from.at(key).empty()) return;
  const Json& value = from.at(key);
  options[option] = value.is_string() ? value.get<std::string>() : value.dump();
}

Options hyperparameters_of(const Json& settings) {
  const auto algorithm = settings.at("/algorithm").get<std::string>();
  const auto names = rule_names();
  const bool has_network = std::find(names.begin(), names.end(), algorithm) != names.end();
  const bool tabular = !has_network && !settings.contains("/steps_per_round");
  NetworkSpec network;
  if (!has_network) network.table_states = 1;
  Json known = tabular ? tabular_configuration_json({}).at("hyperparameters")
                       : settings_json(default_setting(algorithm), network);
  known.erase("robbins_monro");
  Options options;
  const bool has_module = !settings.value("/network", Json()).is_null();
  for (const auto& field : known.items()) {
    if (has_module && is_setting_of_layers(field.key())) continue;
    const std::string key = "/hyperparameters/" + field.key();
    take(settings, key, option_name(field.key()), options);
    // An empty list is saved as null. Files from before a list was added lack it.
    if (field.value().is_array() && !settings.contains(key + "/0")) options[option_name(field.key())] = "none";
    for (int i = 0; settings.contains(fmt::format("{}/{}", key, i)); ++i) {
      options[option_name(field.key())] +=
          fmt::format("{}{}", i > 0 ? "," : "", settings.at(fmt::format("{}/{}", key, i)).dump());
    }
  }
  return options;
}

// The options that define the result. Naming the run's preset means the saved values, even if the preset has changed.
Options defining_options(const Json& settings, const std::string& preset, const Options& typed) {
  const bool other_preset = typed.contains("--preset") && plain_words(typed.at("--preset")) != preset;
  Options options = other_preset ? Options() : hyperparameters_of(settings);
  for (const std::string key : kDefining) take(settings, "/" + key, option_name(key), options);
  take(settings, "/environments", "--envs", options);
  take(settings, "/evaluation/every_rounds", "--evaluate-every", options);
  take(settings, "/evaluation/episodes", "--evaluation-episodes", options);
  take(settings, "/evaluation/final_episodes", "--final-episodes", options);
  take(settings, "/evaluation/action", "--evaluation-action", options);
  if (settings.contains("/hyperparameters/episodes")) options.erase("--steps-per-round");
  // A pipeline is saved as the lag of one round that it equals.
  if (typed.contains("--schedule") && plain_words(typed.at("--schedule")) == "pipelined") options.erase("--lag");
  return options;
}

void require_same_kind_of_network(const Json& settings, const Options& typed) {
  const Json module = settings.value("/network", Json());
  if (module.is_null() && typed.contains("--network")) {
    throw UsageError("the checkpoint is of one of prl's own networks: omit --network");
  }
  if (!module.is_null() && !typed.contains("--network")) {
    throw UsageError(fmt::format(
        "the checkpoint is of a PyTorch module, which runs only when you name it: give --network {}", module.dump()));
  }
}

// Whether the command lengthens a run that holds its target. With that target the run would train no further.
bool extends_solved_run(const Json& header, const Json& mode, const Options& typed) {
  if (!mode.contains("stop_at_return")) return false;
  const auto typed_count = [&typed](const char* option) {
    return typed.contains(option) ? std::strtol(plain_count(typed.at(option)).c_str(), nullptr, 10) : 0L;
  };
  const Json& settings = header.at("settings");
  // A table that does not learn from rollouts has no rounds, and counts its evaluations itself.
  if (!settings.contains("/steps_per_round")) {
    const bool holds_target = header.at("measured").value("evaluations_at_target", 0) >= kEvaluationsInARow;
    return holds_target && typed_count("--steps") > mode.at("steps").get<long>();
  }
  const auto steps = settings.at("/steps").get<long>();
  RunConfiguration saved;
  saved.rounds = steps / std::max(1L, settings.value("/steps_per_round", 1L));
  if (typed_count("--steps") <= steps && typed_count("--rounds") <= saved.rounds) return false;
  saved.evaluation.every_rounds = std::max(1, settings.value("/evaluation/every_rounds", 1));
  saved.evaluation.stop_at_return = mode.at("stop_at_return").get<double>();
  return point_that_holds_target(saved, progress_from(header.at("measured")).curve) != nullptr;
}

// Typed arguments come later in the command and so prevail. Checkpoint refuses a command that has only some of the texts.
void add_saved_arguments(const char* option, const std::vector<std::string>& saved, const Options& typed,
                         std::vector<std::string>& words) {
  if (!typed.contains(option)) require_text_arguments(option, saved, {});
  for (const std::string& argument : arguments_without_text(saved)) {
    words.push_back(fmt::format("{}={}", option, argument));
  }
}

}  // namespace

std::string resumed_algorithm(const Json& header) { return header.at("settings").at("/algorithm").get<std::string>(); }

std::vector<std::string> resumed_options(const Json& header, const Options& typed) {
  const bool other_algorithm = typed.contains("--algorithm") &&
                               known_spelling(typed.at("--algorithm"), algorithm_names()) != resumed_algorithm(header);
  if (other_algorithm || typed.contains("--learner-from")) return {};
  const Json& settings = header.at("settings");
  const Json& mode = header.at("options");
  Options options = defining_options(settings, mode.value("preset", ""), typed);
  const auto describes_the_run = [&options](const auto& given) {
    return given.first == "--collect" || given.first == "--preset" || options.contains(given.first);
  };
  if (std::none_of(typed.begin(), typed.end(), describes_the_run)) {
    RunConfiguration any;
    for (const ModeField& field : mode_fields_of(any))
      take(mode, std::string(field.name), option_name(field.name), options);
    for (const char* key : kBesideMode) take(mode, key, option_name(key), options);
    if (mode.value("shared_evaluation", false)) options.erase("--evaluation-threads");
    const bool leaves_gpu = typed.contains("--device") && plain_words(typed.at("--device")) == "cpu";
    if (leaves_gpu && mode.value("collect", "") != "gpu") options.erase("--gpu-kernels");
    // The threads of --workers auto follow the machine on which the run goes on.
    const bool asks_for_auto = typed.contains("--workers") && plain_words(typed.at("--workers")) == "auto";
    if (mode.value("auto_workers", false) || (asks_for_auto && settings.value("/agreement", "") == "none")) {
      options["--workers"] = "auto";
      for (const char* option : kPlacingWork) options.erase(option);
    }
  }
  for (const char* key : kOfEveryMode) take(mode, key, option_name(key), options);
  if (extends_solved_run(header, mode, typed)) options.erase("--stop-at-return");
  if (typed.contains("--checkpoint")) take(mode, "checkpoint_every", "--checkpoint-every", options);
  take(settings, "/steps", "--steps", options);
  if (typed.contains("--rounds")) options.erase("--steps");
  // Action masks and images stay as the saved run found them. Checkpoints without these settings had neither.
  if (is_python_environment(settings.at("/environment").get<std::string>())) {
    options["--action-masks"] = settings.value("/action_masks", false) ? "true" : "false";
    options["--images"] = "whole";
    take(settings, "/images", "--images", options);
    take(settings, "/ignore_keys", "--ignore-keys", options);
    for (const char* key : kOfPythonEnvironment) take(mode, key, option_name(key), options);
  }
  const auto environment_arguments = mode.value("environment_arguments", std::vector<std::string>());
  options["--env"] = settings.at("/environment").get<std::string>();
  if (!typed.contains("--env") && is_python_environment(options["--env"])) {
    throw UsageError(fmt::format(
        "the checkpoint is of a Python environment, which runs only when you name it: give --env {}{}",
        settings.at("/environment").dump(), arguments_to_repeat(kEnvironmentArgument, environment_arguments)));
  }
  require_same_kind_of_network(settings, typed);
  take(mode, "network_threads", "--network-threads", options);
  if (typed.contains("--network")) take(mode, "env_timeout", "--env-timeout", options);
  std::vector<std::string> words;
  for (const auto& [option, value] : options) {
    if (!typed.contains(option)) words.push_back(fmt::format("{}={}", option, value));
  }
  add_saved_arguments(kEnvironmentArgument, environment_arguments, typed, words);
  add_saved_arguments(kNetworkArgument, mode.value("network_arguments", std::vector<std::string>()), typed, words);
  return words;
}

}  // namespace prl
