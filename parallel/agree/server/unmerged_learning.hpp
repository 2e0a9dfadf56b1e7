// The policy of an asynchronous parameter server whose own parameters lack some of what its workers have learned. That
// is so between their merges, and after a slow worker's stale merge has undone a part of it.
//
//   theta_evaluated = sum_i n_i theta_i / sum_i n_i        for workers that have learned from n_i rollouts
//
// Each theta_i holds the server's parameters as of its last merge, and what the worker has learned since. The weights
// keep a slow worker from pulling the policy back. The average is only evaluated or saved, and no worker receives it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

namespace prl {

struct LocalParameters {
  const float* values = nullptr;
  std::uint64_t rollouts = 0;
};

// Leaves `served`, the server's parameters, as they are if every worker has merged after its last rollout, and has
// had at least half of an equal share.
inline void include_unmerged(std::span<const LocalParameters> workers, int rollouts_between_merges,
                             std::span<float> served) {
  const auto period = static_cast<std::uint64_t>(rollouts_between_merges);
  std::uint64_t rollouts = 0;
  for (const LocalParameters& worker : workers) rollouts += worker.rollouts;
  const auto is_up_to_date = [&](const LocalParameters& worker) {
    return worker.rollouts % period == 0 && 2 * worker.rollouts * workers.size() >= rollouts;
  };
  if (std::ranges::all_of(workers, is_up_to_date)) return;
  for (std::size_t k = 0; k < served.size(); ++k) {
    double sum = 0.0;
    for (const LocalParameters& worker : workers) {
      sum += static_cast<double>(worker.rollouts) * static_cast<double>(worker.values[k]);
    }
    served[k] = static_cast<float>(sum / static_cast<double>(rollouts));
  }
}

}  // namespace prl
