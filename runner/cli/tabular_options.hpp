// The options of `prl train` with a tabular rule, and the configuration they make.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

#include "algorithms/tabular/table_presets.hpp"
#include "runner/cli/progress.hpp"
#include "runner/tabular/tabular_configuration.hpp"

namespace CLI {
class App;
}

namespace prl {

// As given. An empty optional leaves the preset's, the environment's or the combination's own value.
struct TabularOptions {
  TabularConfiguration base;
  std::string algorithm = "q-learning";
  std::optional<long> steps = {};
  long look_every = 10000;
  std::optional<CollectMode> collect;
  std::optional<int> local_updates;
  std::optional<TableAgreement> agreement;
  std::optional<Schedule> schedule;
  std::optional<double> merge_rate;
  std::optional<int> agents;
  std::optional<int> episode_limit;
  std::optional<std::string> step_size = {};
  std::optional<std::string> epsilon = {};
  std::string step_cost = "none";

  std::string config_file;
  std::filesystem::path record;
  ProgressStyle progress = ProgressStyle::kAuto;
  std::filesystem::path save_policy = {};
};

// The help of --preset, which lists the presets.
std::string table_preset_help(const TablePreset& usual);

// Throws UsageError for an unknown name.
const TablePreset& table_preset(const std::string& name);

// Adds the options to `command`; values land in `options`, which must outlive it.
void add_tabular_options(CLI::App& command, TabularOptions& options);

// Puts together what was given and validates. Throws UsageError.
TabularConfiguration configure(const TabularOptions& options);

}  // namespace prl
