#include "runner/cli/tabular_options.hpp"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>

#include "envs/tabular/registry.hpp"
#include "runner/cli/option_spellings.hpp"
#include "runner/cli/option_values.hpp"
#include "runner/cli/shared_options.hpp"
#include "runner/cli/stored_settings.hpp"
#include "runner/io/checkpoint_file.hpp"
#include "runner/tabular/tabular_cells.hpp"

namespace prl {
namespace {

constexpr const char* kCount = "N";
constexpr const char* kReal = "X";
constexpr long kMostTableSteps = 1'000'000'000'000'000;

void add_run_options(CLI::App& command, TabularOptions& o) {
  command.get_help_ptr()->group(kRunGroup);
  command.option_defaults()->group(kRunGroup);
  add_value(command, "--algorithm", o.algorithm, "NAME", "q-learning or sarsa");
  add_value(command, "--env", o.base.environment, "NAME", "a table of prl list; gym:ID; py:FILE:CALLABLE");
  add_value(command, "--preset", o.base.preset, "NAME", table_preset_help(kDefaultOfAgents))->default_str("");
  add_value(command, "--steps", o.steps, kCount, "steps or sampled transitions of all workers [the preset's]");
}

void add_mode_options(CLI::App& command, TabularOptions& o) {
  TabularConfiguration& c = o.base;
  command.option_defaults()->group(kModeGroup);
  add_collect_option(command, o.collect, "where workers run [serial; threads with several workers]");
  add_value(command, "--workers", c.workers, kCount, "threads, processes or MPI ranks");
  add_choice<Experience>(command, "--experience", c.experience,
                         {{"agents", Experience::kAgents}, {"model", Experience::kModel}, {"pool", Experience::kPool}},
                         "epsilon-greedy agents, uniform samples of the model, or samples of a fixed pool; the value "
                         "rollouts has options of its own [agents]");
  std::vector<std::pair<std::string, TableAgreement>> agreements;
  for (const TableAgreement known : kTableAgreements) agreements.emplace_back(name_of(known), known);
  add_choice<TableAgreement>(
      command, "--agreement", o.agreement, agreements,
      "how workers share the table: rows divided by state (partition), lock-free (shared), gossip, or a server of "
      "tables, experience or gradients [none if serial, server with mpi, shared with agents or gpu, else partition]");
  add_choice<Schedule>(
      command, "--schedule", o.schedule,
      {{"lock-step", Schedule::kLockStep},
       {"free-running", Schedule::kFreeRunning},
       {"sync", Schedule::kLockStep},
       {"async", Schedule::kFreeRunning}},
      "synchronous or asynchronous, with server and gossip [async with shared and gradients, else sync]")
      ->type_name("sync|async");
  add_value(command, "--local-updates", o.local_updates, kCount,
            fmt::format("a worker's updates between synchronisations [1; {} for agents with the preset {}]",
                        kTunedTable.local_updates, kTunedTable.name));
  add_value(command, "--agents", o.agents, kCount, "agents of all workers together; also --envs [workers; 1024 on a GPU]");
  add_value(command, "--batch", c.batch, kCount, "transitions per sweep, message of experience or GPU launch");
  add_value(command, "--pool", c.pool, kCount, "transitions of the pool");
  add_choice<GpuKernels>(command, "--gpu-kernels", c.gpu_kernels,
                         {{"device", GpuKernels::kDevice}, {"host", GpuKernels::kHost}},
                         "where the kernels of --collect gpu run; host emulates them on the CPU [device]");
}

void add_update_options(CLI::App& command, TabularOptions& o) {
  TabularAgentSetting& setting = o.base.setting;
  command.option_defaults()->group("Algorithm");
  add_value(command, "--gamma", setting.gamma, kReal, "discount, below 1");
  add_value(command, "--step-size", o.step_size, "SCHEDULE",
            "a constant, power:W (1/n^W by visits n), vanishing (power:2) or lingering (power:0.4)");
  add_value(command, "--epsilon", o.epsilon, "SCHEDULE", "a constant; linear:A:B:P% or total:A:B:STEPS by the run's steps; linear:A:B:STEPS by one agent's");
  add_value(command, "--subsets", setting.subsets, kCount,
            "split the actions into N subsets, and take an update's maximum only within the action's subset; 1 is "
            "Q-learning");
  add_value(command, "--replay", setting.replay_capacity, kCount, "transitions of each agent's replay; 0 for none");
  add_value(command, "--replay-batch", setting.replay_batch, kCount, "updates per step from the replay");
  add_value(command, "--episode-limit", o.episode_limit, kCount,
            "steps until an episode is truncated; 0 for never [the table's]");
  command
      .add_flag("--exploring-starts", setting.walk.exploring_starts,
                "episodes begin with a pair drawn uniformly, not at the table's start")
      ->type_name("");
}

void add_output_options(CLI::App& command, TabularOptions& o) {
  command.option_defaults()->group(kOutputGroup);
  add_value(command, "--look-every", o.look_every, kCount, "steps between evaluations of ||Q - Q*||");
  add_value(command, "--stop-at-error", o.base.stop_at_error, kReal, "stop once ||Q - Q*|| is at most X; 0 for never");
  add_value(command, "--stop-at-return", o.base.stop_at_return, kReal,
            "play the greedy policy in each evaluation, and stop once five in a row have reached X");
  add_value(command, "--evaluation-episodes", o.base.evaluation_episodes, kCount,
            "episodes of the greedy policy in each evaluation [none; 32 with --stop-at-return]");
  add_value(command, "--final-episodes", o.base.final_episodes, kCount, "episodes of the greedy policy at the end");
  add_value(command, "--save-policy", o.save_policy, "FILE", "write the trained table")->check(file_name());
  TabularCheckpointSetting& checkpoint = o.base.checkpoint;
  add_value(command, "--checkpoint-every", checkpoint.every_looks, kCount,
            "evaluations between checkpoints; 0 for none");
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

}  // namespace

std::string table_preset_help(const TablePreset& usual) {
  std::string text;
  for (const TablePreset& preset : kTablePresets) {
    text += fmt::format("{} is {} steps, step size {}, epsilon {}; ", preset.name, preset.steps, preset.step_size,
                        preset.epsilon);
  }
  return fmt::format("{}{} {} [{}]", text, kTunedTable.name, kTunedTable.description, usual.name);
}

const TablePreset& table_preset(const std::string& name) {
  std::vector<std::string> names;
  for (const TablePreset& preset : kTablePresets) {
    if (preset.name == name) return preset;
    names.emplace_back(preset.name);
  }
  throw UsageError(unknown_name("--preset", name, names));
}

void add_tabular_options(CLI::App& command, TabularOptions& options) {
  add_run_options(command, options);
  add_mode_options(command, options);
  add_update_options(command, options);
  add_output_options(command, options);
  add_shared_options(command, options, options.base.setting.seed, options.merge_rate);
  accept_usual_spellings(command);
  for (CLI::Option* option : command.get_options()) {
    option->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  }
}

TabularConfiguration configure(const TabularOptions& options) {
  TabularConfiguration c = options.base;
  const TablePreset& preset = table_preset(c.preset);
  const long steps = options.steps.value_or(preset.steps);
  if (steps < 1 || steps > kMostTableSteps) {
    throw UsageError(fmt::format("--steps is {}: give a whole number from 1 to {}", steps, kMostTableSteps));
  }
  if (c.record_points < 0) throw UsageError("--record-points is negative: give 0 (all) or a number of points");
  if (options.look_every < 1) {
    throw UsageError(fmt::format("--look-every is {}: give a whole number of at least 1", options.look_every));
  }
  c.setting.rule = options.algorithm == "sarsa" ? TabularRule::kSarsa : TabularRule::kQLearning;
  if (c.workers > 1 && c.collect == CollectMode::kSerial) c.collect = CollectMode::kThreads;
  c.collect = options.collect.value_or(c.collect);
  c.agreement = options.agreement.value_or(usual_agreement(c));
  c.schedule = options.schedule.value_or(usual_schedule(c.agreement));
  c.merge_rate = options.merge_rate.value_or(1.0 / std::max(1, c.workers));
  c.agents = c.experience == Experience::kAgents ? options.agents.value_or(usual_agents(c)) : 0;
  const bool agents_have_own_tables = c.experience == Experience::kAgents && mode_of(c).local_parameters;
  if (agents_have_own_tables) c.local_updates = std::max(c.local_updates, preset.local_updates);
  c.local_updates = options.local_updates.value_or(c.local_updates);
  c.steps = static_cast<std::uint64_t>(steps);
  c.look_every = static_cast<std::uint64_t>(options.look_every);
  c.setting.walk.episode_limit = options.episode_limit.value_or(table_time_limit(c.environment));
  const std::string step_size = options.step_size.value_or(std::string(preset.step_size));
  c.setting.step_size = parse_option("--step-size", step_size, parse_step_size);
  const std::string epsilon = options.epsilon.value_or(std::string(preset.epsilon));
  const std::string of_agent = for_each_agent(epsilon, static_cast<double>(steps), c.agents);
  c.setting.epsilon = parse_option("--epsilon", resumed_schedule(c.checkpoint.resume, epsilon, of_agent), parse_epsilon);
  c.step_cost = parse_option("--step-cost", options.step_cost, parse_step_cost);
  validate(c);
  check_subsets(c);
  const std::uint64_t unit = mode_of(c).steps_at_once;
  c.steps = (c.steps - 1) / unit * unit + unit;
  return c;
}

}  // namespace prl
