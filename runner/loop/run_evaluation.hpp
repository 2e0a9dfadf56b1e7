// Evaluations of a run's policy, along its learning curve and at its end.
#pragma once

#include "runner/loop/training_run.hpp"

namespace prl {

enum class EvaluationPurpose : std::uint8_t { kCurve, kFinal };

// The most instances that an evaluation puts into one simulator. Unless the user chooses, a Python interpreter gets no
// more than it has in training, since some libraries keep one world in a process.
int evaluation_instances(const RunConfiguration& configuration);

// The lowest `worker_index` above those that the run's training and evaluations may use.
int free_worker_index(const RunConfiguration& configuration);

// Whether every episode has ended. One that a simulator had to give up has the return NaN.
bool is_complete(const Evaluation& evaluation);

// Evaluates the parameters, with the threads that the caller has lent (evaluation_threads.hpp).
// Returns nothing if the run was stopped or an environment failed.
std::optional<Evaluation> evaluate_run(const RunConfiguration& configuration, const NetworkLayout& layout,
                                       const EnvironmentEntry& environment, std::span<const float> parameters,
                                       EvaluationPurpose purpose, const std::atomic<bool>& stop);

// Joins the parts' returns in order, and averages the info of each of `keys`. Returns nothing if a part is empty.
std::optional<Evaluation> joined_evaluation(std::span<const PlayedEpisodes> parts,
                                            const std::vector<std::string>& keys);

// Plays a few episodes for each agent's return, in a run that has no other evaluation.
std::optional<Evaluation> evaluate_agents(RunConfiguration configuration, const NetworkLayout& layout,
                                          const EnvironmentEntry& environment, std::span<const float> parameters,
                                          const std::atomic<bool>& stop);

}  // namespace prl
