#include "runner/cli/table_rollout_options.hpp"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "algorithms/tabular/epsilon_schedule.hpp"
#include "algorithms/tabular/step_size.hpp"
#include "runner/cli/shared_options.hpp"
#include "runner/cli/stored_settings.hpp"
#include "runner/cli/table_advice.hpp"
#include "runner/cli/tabular_options.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/tabular/tabular_configuration.hpp"

namespace prl {
namespace {

// A preset's length and a schedule by the run's steps depend on other options, so they are set once all are parsed.
void apply_table_preset(TrainOptions& options) {
  const TablePreset& preset = options.base.preset.empty() ? kDefaultOfRollouts : table_preset(options.base.preset);
  if (!options.steps && !options.rounds) options.steps = preset.steps;
  const double steps_per_round = options.steps_per_round.value_or(kTableStepsPerRound);
  const double steps =
      options.steps ? static_cast<double>(*options.steps) : static_cast<double>(*options.rounds) * steps_per_round;
  if (steps < 1.0 || steps > 1e18) return;  // configure() refuses that length

  auto& epsilon = std::get<std::optional<std::string>>(options.settings.at("epsilon"));
  const std::string written = epsilon.value_or(std::string(preset.epsilon));
  epsilon = for_each_agent(written, steps, 1);
  const CheckpointSetting& checkpoint = options.base.checkpoint;
  if (keeps_stored_settings(checkpoint)) epsilon = resumed_schedule(checkpoint.resume, written, *epsilon);
  const EpsilonSchedule schedule = parse_option("--epsilon", *epsilon, parse_epsilon);
  if (options.base.warmup_rounds > 0) return;  // a run that is only timed need not finish its schedule
  const bool on_policy = options.algorithm == "sarsa";
  if (const auto warning = unfinished_epsilon_warning(schedule, static_cast<long>(steps), 1, on_policy)) {
    options.base.warnings.push_back(*warning);
  }
}

}  // namespace

std::string needs_built_in_task(const std::string& option) {
  return fmt::format(
      "{0} needs a built-in task such as Taxi-v4 that does not learn from rollouts: omit {0}. This run learns from "
      "rollouts, which works with --collect serial, threads, processes and mpi",
      option);
}

void add_table_rollout_options(CLI::App& command, TrainOptions& options) {
  const TabularConfiguration of_agents;
  options.base.environment = of_agents.environment;
  options.base.evaluation.final_episodes = of_agents.final_episodes;
  command.get_option("--algorithm")->description("q-learning or sarsa")->default_str("");
  command.get_option("--env")->capture_default_str();
  command.get_option("--preset")->description(table_preset_help(kDefaultOfRollouts));
  command.get_option("--steps")->description("environment steps, in whole rounds [the preset's]");
  command.get_option("--envs")->description("environments of all workers together; also --agents");
  const auto only_rollouts = [](const CLI::results_t& given) {
    require(plain_words(given.back()) == "rollouts", needs_built_in_task("--experience " + given.back()));
    return true;
  };
  command.add_option("--experience", only_rollouts, "workers send their transitions to one learner")
      ->type_name("rollouts");
  const auto only_none = [](const std::string& agreement) {
    require(agreement != "all-reduce" && agreement != "hogwild",
            fmt::format("--agreement {} combines gradients, and a table has none: omit it", agreement));
    require(agreement == "none", needs_built_in_task("--agreement " + agreement));
  };
  command.get_option("--agreement")->each(only_none)->description("a table from rollouts takes only none");
  for (const char* of_networks : {"--network", "--learner-threads", "--shards", "--device"}) {
    command.get_option(of_networks)->description("not for a table");
  }
  command.get_option("--collect")->type_name("serial|threads|processes|mpi");
  add_table_rule_options(command, options.settings);
  add_value(command, "--look-every", options.look_every, "N", "steps between evaluations, rounded up to whole rounds")
      ->group(kOutputGroup);
  command.callback([&options] { apply_table_preset(options); });
}

void check_table_rollout_options(const TrainOptions& options) {
  const RunConfiguration& c = options.base;
  require(c.agreement == Agreement::kNone, needs_built_in_task("--agreement " + name_of(c.agreement)));
  require(c.collect != CollectMode::kGpu, needs_built_in_task("--collect gpu"));
  require(c.device == Device::kCpu,
          "--device cuda is for networks: omit it, or give --collect gpu and a built-in task");
  require(c.learner_threads == 1 && options.shards.value_or(1) == 1,
          "a table learns from one transition after the other: omit --learner-threads and --shards");
  for (const auto& [name, given] : options.settings) {
    const auto* const text = std::get_if<std::optional<std::string>>(&given);
    if (text == nullptr || !text->has_value()) continue;
    if (name == "step_size") parse_option("--step-size", **text, parse_step_size);
  }
}

void evaluate_table_for_target(const TrainOptions& options, RunConfiguration& configuration) {
  const bool needs_default = configuration.evaluation.stop_at_return && !options.given.contains("--evaluate-every");
  if (!options.look_every && !needs_default) return;
  const int steps_between = options.look_every.value_or(static_cast<int>(TabularConfiguration().look_every));
  require(steps_between >= 1, fmt::format("--look-every is {}: give a whole number of at least 1", steps_between));
  const int rounds = (steps_between - 1) / configuration.steps_per_round + 1;
  require(!options.written.contains("--evaluate-every") || rounds == configuration.evaluation.every_rounds,
          fmt::format("--look-every {} means --evaluate-every {}, not {}: give one of them", steps_between, rounds,
                      configuration.evaluation.every_rounds));
  configuration.evaluation.every_rounds = rounds;
}

}  // namespace prl
