#include "runner/cli/table_rollout_options.hpp"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "algorithms/tabular/epsilon_schedule.hpp"
#include "algorithms/tabular/step_size.hpp"
#include "runner/cli/shared_options.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/tabular/tabular_configuration.hpp"

namespace prl {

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
  command.get_option("--preset")->description("a table has one preset [table]");
  command.get_option("--steps")->description(
      fmt::format("environment steps, in whole rounds [{}]", kDefaultTableSteps));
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
    if (name == "epsilon") parse_option("--epsilon", **text, parse_epsilon);
  }
}

void evaluate_table_for_target(const TrainOptions& options, RunConfiguration& configuration) {
  if (!configuration.evaluation.stop_at_return || options.given.contains("--evaluate-every")) return;
  const auto steps_between = static_cast<int>(TabularConfiguration().look_every);
  configuration.evaluation.every_rounds = (steps_between - 1) / configuration.steps_per_round + 1;
}

}  // namespace prl
