// The policy of an asynchronous parameter server between its workers' merges.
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

// Leaves `served`, the server's parameters, as they are if every worker has merged after its last rollout.
inline void include_unmerged(std::span<const LocalParameters> workers, int rollouts_between_merges,
                             std::span<float> served) {
  const auto period = static_cast<std::uint64_t>(rollouts_between_merges);
  const auto has_merged = [period](const LocalParameters& worker) { return worker.rollouts % period == 0; };
  if (std::ranges::all_of(workers, has_merged)) return;
  double rollouts = 0.0;
  for (const LocalParameters& worker : workers) rollouts += static_cast<double>(worker.rollouts);
  for (std::size_t k = 0; k < served.size(); ++k) {
    double sum = 0.0;
    for (const LocalParameters& worker : workers) {
      sum += static_cast<double>(worker.rollouts) * static_cast<double>(worker.values[k]);
    }
    served[k] = static_cast<float>(sum / rollouts);
  }
}

}  // namespace prl
