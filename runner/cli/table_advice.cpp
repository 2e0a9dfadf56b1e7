#include "runner/cli/table_advice.hpp"

#include <fmt/format.h>

#include <cmath>
#include <cstdint>

#include "algorithms/tabular/table_presets.hpp"
#include "envs/runtime/simulator_entry.hpp"
#include "envs/tabular/episode_returns.hpp"
#include "envs/tabular/registry.hpp"
#include "runner/cli/run_summary.hpp"

namespace prl {

std::optional<std::string> unfinished_epsilon_warning(const EpsilonSchedule& epsilon, long steps, int agents,
                                                      bool on_policy) {
  constexpr double kNearlyFinished = 0.9;
  const long steps_of_agent = steps / agents;
  const auto finishes_within = [&epsilon](long count) {
    return static_cast<double>(count) >= kNearlyFinished * epsilon.steps;
  };
  if (epsilon.from == epsilon.to || finishes_within(steps_of_agent)) return std::nullopt;
  std::string cause = "the run is shorter than its schedule, and SARSA learns the values of the exploring policy";
  if (finishes_within(steps)) {
    cause = fmt::format("its schedule counts one agent's steps, and each of the {} agents takes only {}", agents,
                        steps_of_agent);
  } else if (!on_policy) {
    return std::nullopt;  // Q-learning learns the greedy policy's values however much it explores.
  }
  return fmt::format("epsilon will still be {:.2f} at the end, because {}: give --epsilon linear:{}:{}:50%",
                     epsilon.at(static_cast<std::uint64_t>(steps_of_agent)), cause, epsilon.from, epsilon.to);
}

void print_optimum(const LearnedTable& learned) {
  int horizon = learned.max_episode_steps;
  if (horizon == 0) horizon = table_time_limit(learned.environment);
  if (horizon == 0) horizon = kLongestTableEpisode;
  const TransitionTable table = transition_table(learned.environment);
  const double optimum = optimal_return(table, horizon);
  const double own = greedy_return(table, learned.q, horizon);
  fmt::print("  optimum     {}, and this greedy policy earns {} (exact means, at most {} steps)\n",
             return_figure(optimum), return_figure(own), horizon);

  // SARSA rightly keeps a distance from risks that its own exploration would run into.
  const double tolerated_share = learned.on_policy ? 0.5 : 0.1;
  if (learned.ended_early || optimum - own <= tolerated_share * std::abs(optimum)) return;
  std::string remedy = "more --steps";
  if (learned.preset != kTunedTable) {
    remedy += fmt::format(", or --preset {} with its own step size and epsilon", kTunedTable);
  }
  constexpr double kShortSightedGamma = 0.95;
  if (learned.gamma <= kShortSightedGamma) remedy += ", or a larger --gamma";
  fmt::print("  advice      the policy is far from the optimum: try {}\n", remedy);
}

}  // namespace prl
