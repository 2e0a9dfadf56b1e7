#include "runner/cli/environment_options.hpp"

#include "envs/runtime/simulator_entry.hpp"
#include "runner/cli/add_option.hpp"

namespace prl {

void add_environment_options(CLI::App& command, EnvironmentOptions& options) {
  const auto assign = [&options](const CLI::results_t& given) {
    options.arguments = given;
    return true;
  };
  command.add_option(kEnvironmentArgument, assign, "keyword argument of a Python environment")
      ->type_name("KEY=VALUE")
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  add_value(command, "--python", options.python, "PATH",
            "interpreter of a Python environment or module [the active virtual environment's, else the project's]");
  add_value(command, "--env-timeout", options.timeout_seconds, "X",
            "seconds that one call of a Python environment or module may take; 0 for no limit");
  add_value(command, "--env-close-timeout", options.close_seconds, "X",
            "seconds that close() may take for each instance of a Python environment");
  add_value(command, "--max-episode-steps", options.max_episode_steps, "N",
            "truncate episodes of a Python or MuJoCo environment after N steps; 0 uses its own limit");
  const auto assign_keys = [&options](const CLI::results_t& given) {
    options.info_keys.clear();
    for (const std::string& key : CLI::detail::split(given.back(), ',')) {
      if (!CLI::detail::trim_copy(key).empty()) options.info_keys.push_back(CLI::detail::trim_copy(key));
    }
    return true;
  };
  command
      .add_option("--log-info", assign_keys,
                  "numbers in an episode's last info that evaluations average, like is_success,episode.l")
      ->type_name("KEYS");
  add_value(command, "--ignore-keys", options.ignored_keys, "KEYS",
            "entries of a Dict or Tuple observation that the network does not get, like mission,state.name");
  add_choice<std::string>(command, "--autoreset", options.autoreset,
                          {{"auto", "auto"}, {"next-step", "next-step"}, {"same-step", "same-step"}},
                          "when a vector environment restarts an episode that has ended [what it declares]");
  add_value(command, "--instances-per-process", options.instances_per_process, "N",
            "how many instances of a Python environment share a process, and with it their class attributes and "
            "global variables; 0 for one, but Gymnasium's own tasks all share");
  add_value(command, "--evaluation-instances", options.evaluation_instances, "N",
            "how many of the --evaluation-envs one evaluation thread steps together; 0 for as many as in training");
  add_value(command, "--replay-check", options.replay_check, "true|false",
            "first take random actions in a Python environment, to test its seeding and its instances' independence");
  add_value(command, "--first-worker-index", options.first_worker_index, "N",
            "the smallest worker_index that a factory with this parameter gets");
  add_choice<int>(command, "--worker-index-base", options.worker_index_base, {{"0", 0}, {"1", 1}},
                  "whether a factory's worker_index, rank or idx counts the training's instances from 0 or from 1 [1]");
  add_value(command, "--evaluation-envs", options.evaluation_envs, "N",
            "how many instances of a Python environment an evaluation makes, as --envs says for the training")
      ->default_str(std::to_string(kEvaluationBatch));
}

}  // namespace prl
