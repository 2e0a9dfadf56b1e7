// The options of `prl train`: what can be given on the command line or in a TOML file, and the configuration they make.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "algorithms/tabular/table_presets.hpp"
#include "envs/registry.hpp"
#include "runner/cli/cleanrl_options.hpp"
#include "runner/cli/progress.hpp"
#include "runner/cli/rule_options.hpp"
#include "runner/cli/sb3_options.hpp"
#include "runner/config/run_configuration.hpp"

namespace CLI {
class App;
}

namespace prl {

// As given. An empty optional leaves the preset's value.
struct TrainOptions {
  RunConfiguration base;  // names, counts, evaluation; presets are not applied yet
  std::string algorithm = "ppo";
  std::optional<long> steps;
  std::optional<long> rounds;
  std::optional<int> steps_per_round;
  std::optional<int> shards;
  std::string codec = "none";
  std::string step_cost = "none";
  std::string reset_cost = "none";
  std::optional<std::string> slow_worker;
  std::optional<std::string> cost_rounds;

  GivenSettings settings;
  Sb3Options sb3 = {};

  std::string config_file;
  std::filesystem::path record;
  std::filesystem::path save_policy;
  std::filesystem::path save_best_policy = {};
  std::filesystem::path trace = {};
  std::filesystem::path tensorboard = {};
  ProgressStyle progress = ProgressStyle::kAuto;
  std::set<std::string> given;  // options that were; presets and shorthands choose the others
  std::vector<std::string> parsed_words = {};  // the command line with the options of --config and --resume
  std::set<std::string> written = {};          // the names that the user chose for options (option_sources.hpp)
  CleanRlOptions cleanrl = {};
  bool table = false;  // the algorithm is Q-learning or SARSA; set before add_train_options()
  std::optional<int> look_every = {};  // the steps between a table's evaluations
};

// Of all environments together; of whole episodes, the most that they can take.
long steps_per_round(const RulePreset& preset, const EnvironmentInfo& environment);

// Adds the options to `command`; values land in `options`, which must outlive it.
void add_train_options(CLI::App& command, TrainOptions& options);

// Applies the preset, then what was given, and validates. Throws UsageError.
RunConfiguration configure(const TrainOptions& options);

}  // namespace prl
