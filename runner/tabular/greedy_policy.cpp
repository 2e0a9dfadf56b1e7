#include "runner/tabular/greedy_policy.hpp"

#include "envs/runtime/simulator_entry.hpp"
#include "envs/tabular/registry.hpp"
#include "runner/process/interrupt.hpp"

namespace prl {

GreedyPolicy::GreedyPolicy(const TabularConfiguration& configuration) {
  run_.environment = configuration.environment;
  run_.seed = configuration.setting.seed;
  run_.evaluation.final_episodes = configuration.final_episodes;
  if (configuration.evaluation_episodes) run_.evaluation.episodes = *configuration.evaluation_episodes;
  run_.environment_options.table = true;
  if (table_time_limit(run_.environment) == 0) run_.environment_options.max_episode_steps = kLongestTableEpisode;
  run_.opened_environment = open_environment(run_.environment, run_.environment_options);
  run_.network = environment_of(run_).info().fitted({.hidden = {}});
}

Policy GreedyPolicy::of(std::span<const double> q) const {
  return {.environment = run_.environment,
          .network = run_.network,
          .parameters = std::vector<float>(q.begin(), q.end()),
          .action_values = true,
          .max_episode_steps = run_.environment_options.max_episode_steps};
}

std::optional<Evaluation> GreedyPolicy::evaluate(std::span<const double> q, EvaluationPurpose purpose) const {
  const NetworkLayout layout(run_.network);
  return evaluate_run(run_, layout, environment_of(run_), of(q).parameters, purpose, stop_requested());
}

}  // namespace prl
