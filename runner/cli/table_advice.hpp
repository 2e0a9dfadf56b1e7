// What both runners of Q-learning and SARSA say of a run that may not have learned its task.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "algorithms/tabular/epsilon_schedule.hpp"

namespace prl {

// A warning if the run ends long before its schedule, which counts the steps of each of `agents`, and that is harmful.
std::optional<std::string> unfinished_epsilon_warning(const EpsilonSchedule& epsilon, long steps, int agents,
                                                      bool on_policy);

struct LearnedTable {
  std::string environment;  // a built-in task
  std::span<const float> q;
  int max_episode_steps = 0;  // 0 leaves the task's own limit
  std::string preset;
  double gamma = 0.0;
  bool on_policy = false;
  bool ended_early = false;  // by a signal or at a target, so more steps were not wanted
};

// Prints the summary's lines that set the greedy policy's exact return beside the optimal one.
void print_optimum(const LearnedTable& learned);

}  // namespace prl
