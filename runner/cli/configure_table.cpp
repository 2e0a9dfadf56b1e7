// The configurations of Q-learning and SARSA: of agents that play a built-in task, and of a table from rollouts.
#include <fmt/format.h>

#include <algorithm>

#include "algorithms/tabular/epsilon_schedule.hpp"
#include "algorithms/tabular/step_size.hpp"
#include "core/process/warning.hpp"
#include "envs/tabular/registry.hpp"
#include "runner/cli/configure.hpp"
#include "runner/cli/configure_steps.hpp"
#include "runner/cli/table_advice.hpp"
#include "runner/config/option_table.hpp"
#include "runner/config/spelling.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/io/checkpoint_file.hpp"
#include "runner/process/mpi_job.hpp"
#include "runner/tabular/tabular_cells.hpp"

namespace prl {
namespace {

const TablePreset& table_preset(std::string_view name) {
  if (const TablePreset* const preset = find_table_preset(name)) return *preset;
  std::vector<std::string> names;
  for (const TablePreset& preset : table_presets()) names.emplace_back(preset.name);
  throw UsageError(unknown_name("--preset", name, names));
}

void check_subsets(const TabularConfiguration& c) {
  const int actions = transition_table(c.environment).actions();
  const int subsets = c.setting.subsets;
  if (subsets < 1 || actions % subsets != 0) {
    throw UsageError(fmt::format("--subsets {} of the {} actions of {}: give a number that divides them", subsets,
                                 actions, c.environment));
  }
  if (subsets > 1 && c.setting.rule == TabularRule::kSarsa) {
    throw UsageError("--subsets with sarsa: its update takes no maximum over actions; use q-learning");
  }
}

// The schedule of epsilon for one of that many agents. A schedule that is written as a share of the run depends on the
// run's length, so a resumed run with the same ends keeps the stored one.
std::string epsilon_of_agent(const Settings& settings, const TablePreset& preset, double steps, int agents) {
  const std::string written = settings.get<std::string>("--epsilon").value_or(std::string(preset.epsilon));
  std::string resolved = for_each_agent(written, steps, agents);
  if (!keeps_stored_settings(settings) || !written.ends_with('%') || resolved.ends_with('%')) return resolved;
  std::string stored;
  settings.resumed->read_header(
      [&stored](const Json& header) { stored = header.at("settings").value("/hyperparameters/epsilon", ""); });
  if (!stored.starts_with(resolved.substr(0, resolved.rfind(':') + 1))) return resolved;
  if (parse_epsilon(stored).steps != parse_epsilon(resolved).steps && launched_rank() == 0) {
    print_warning(kept_setting_warning("epsilon", stored));
  }
  return stored;
}

void refuse_modes_without_rollouts(const RunConfiguration& c) {
  const std::string experience = c.settings.get<std::string>("--experience").value_or("rollouts");
  require(plain_words(experience) == "rollouts", needs_built_in_task("--experience " + experience));
  require(c.agreement == Agreement::kNone, needs_built_in_task("--agreement " + name_of(c.agreement)));
  require(c.collect != CollectMode::kGpu, needs_built_in_task("--collect gpu"));
  require(c.device == Device::kCpu,
          "--device cuda is for networks: omit it, or give --collect gpu and a built-in task");
  require(c.learner_threads == 1 && c.shards == 1,
          "a table learns from one transition after the other: omit --learner-threads and --shards");
}

}  // namespace

TabularConfiguration configure_table(const Settings& settings) {
  TabularConfiguration c;
  options_of(c).apply(settings);
  c.settings = settings;
  const TablePreset& preset = table_preset(c.preset);
  c.setting.rule = settings.text("--algorithm") == "sarsa" ? TabularRule::kSarsa : TabularRule::kQLearning;
  if (!settings.has("--steps")) c.steps = static_cast<std::uint64_t>(preset.steps);
  if (!settings.has("--collect") && c.workers > 1) c.collect = CollectMode::kThreads;
  if (!settings.has("--agreement")) c.agreement = usual_agreement(c);
  if (!settings.has("--schedule")) c.schedule = usual_schedule(c.agreement);
  if (!settings.has("--merge-rate")) c.merge_rate = 1.0 / std::max(1, c.workers);
  if (!settings.has("--agents")) c.agents = usual_agents(c);
  if (c.experience != Experience::kAgents) c.agents = 0;
  const bool agents_have_own_tables = c.experience == Experience::kAgents && mode_of(c).local_parameters;
  if (!settings.has("--local-updates") && agents_have_own_tables) c.local_updates = preset.local_updates;
  if (!settings.has("--episode-limit")) c.setting.walk.episode_limit = table_time_limit(c.environment);
  const std::string step_size = settings.get<std::string>("--step-size").value_or(std::string(preset.step_size));
  c.setting.step_size = parse_option("--step-size", step_size, parse_step_size);
  const std::string epsilon = epsilon_of_agent(settings, preset, static_cast<double>(c.steps), c.agents);
  c.setting.epsilon = parse_option("--epsilon", epsilon, parse_epsilon);
  validate(c);
  check_subsets(c);
  const std::uint64_t unit = mode_of(c).steps_at_once;
  c.steps = (c.steps - 1) / unit * unit + unit;
  return c;
}

void prepare_table_from_rollouts(RunConfiguration& c) {
  refuse_modes_without_rollouts(c);
  Settings& settings = c.settings;
  if (settings.has("--step-size")) parse_option("--step-size", settings.text("--step-size"), parse_step_size);
  const TablePreset& preset = table_preset(c.preset.empty() ? kDefaultOfRollouts : c.preset);
  double steps = settings.get<double>("--steps").value_or(preset.steps);
  if (const auto rounds = settings.get<double>("--rounds")) {
    steps = *rounds * settings.get<double>("--steps-per-round").value_or(kTableStepsPerRound);
  }
  if (steps > static_cast<double>(kMostRunSteps)) return;  // configure() refuses that length
  const std::string epsilon = epsilon_of_agent(settings, preset, steps, 1);
  settings.set("--epsilon", epsilon, Source::kImplied);
  const EpsilonSchedule schedule = parse_option("--epsilon", epsilon, parse_epsilon);
  if (c.warmup_rounds > 0) return;  // a run that is only timed need not finish its schedule
  const auto warning = unfinished_epsilon_warning(schedule, static_cast<long>(steps), 1, c.algorithm() == "sarsa");
  if (warning) c.warnings.push_back(*warning);
}

void evaluate_table_for_target(RunConfiguration& c) {
  const bool needs_default = c.evaluation.stop_at_return && !c.settings.has("--evaluate-every");
  if (!c.settings.has("--look-every") && !needs_default) return;
  const int steps_between = c.settings.get<int>("--look-every").value_or(TabularConfiguration().look_every);
  const int rounds = (steps_between - 1) / c.steps_per_round + 1;
  require(!c.settings.written.contains("--evaluate-every") || rounds == c.evaluation.every_rounds,
          fmt::format("--look-every {} means --evaluate-every {}, not {}: give one of them", steps_between, rounds,
                      c.evaluation.every_rounds));
  c.evaluation.every_rounds = rounds;
}

std::string needs_built_in_task(const std::string& option) {
  return fmt::format(
      "{0} needs a built-in task such as Taxi-v4 that does not learn from rollouts: omit {0}. This run learns from "
      "rollouts, which works with --collect serial, threads, processes and mpi",
      option);
}

}  // namespace prl
