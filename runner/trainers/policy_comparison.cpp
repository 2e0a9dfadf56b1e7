#include "runner/trainers/policy_comparison.hpp"

#include <tbb/global_control.h>
#include <tbb/task_arena.h>

#include <algorithm>

#include "parallel/collect/collector.hpp"
#include "parallel/collect/run_task.hpp"
#include "runner/loop/run_evaluation.hpp"

namespace prl {

std::vector<Evaluation> evaluate_policies(const std::vector<EvaluationTask>& tasks, int episodes, std::uint64_t seed,
                                          EvaluationAction action, int workers, const std::atomic<bool>& stop) {
  std::vector<NetworkLayout> layouts;
  for (const EvaluationTask& task : tasks) layouts.emplace_back(task.policy.network);
  // Enough parts for every worker, and large ones: a batch of rows is cheaper than one after another.
  const int parts = std::min(workers, episodes);
  std::vector<PlayedEpisodes> played(area(static_cast<int>(tasks.size()), parts));
  const auto evaluate_part = [&](std::size_t index) {
    const std::size_t which = index / static_cast<std::size_t>(parts);
    const EnvironmentRange range =
        environments_of(static_cast<int>(index % static_cast<std::size_t>(parts)), parts, episodes);
    const EvaluationTask& task = tasks[which];
    played[index] = task.environment->play(layouts[which], task.policy.parameters.data(), {range.first, range.count},
                                           seed, task.action.value_or(action), stop);
  };
  // oneTBB has as many threads as cores by default, and workers that wait for their environments need one each.
  const tbb::global_control threads(tbb::global_control::max_allowed_parallelism, static_cast<std::size_t>(workers));
  tbb::task_arena arena(workers);
  arena.execute([&] {
    tbb::task_group evaluating;
    for (std::size_t part = 0; part < tasks.size() * static_cast<std::size_t>(parts); ++part) {
      run_task(evaluating, [&evaluate_part, part] { evaluate_part(part); });
    }
    evaluating.wait();
  });
  std::vector<Evaluation> evaluations;
  for (const EvaluationTask& task : tasks) {
    const auto own = std::span(played).subspan(evaluations.size() * area(parts, 1), area(parts, 1));
    std::optional<Evaluation> evaluation = joined_evaluation(own, task.environment->info().info_keys);
    if (!evaluation) return {};
    evaluations.push_back(std::move(*evaluation));
  }
  return evaluations;
}

}  // namespace prl
