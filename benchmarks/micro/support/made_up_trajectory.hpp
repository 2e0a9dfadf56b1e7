// A trajectory of one environment with random rewards and values that ends an episode every 100 steps, and room for the
// targets that are computed from it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/numerics/random.hpp"
#include "core/rollouts/episode_end.hpp"
#include "core/rollouts/segment.hpp"

namespace prl {

struct MadeUpTrajectory {
  explicit MadeUpTrajectory(std::size_t steps)
      : rewards(steps),
        values(steps),
        bootstrap(steps, 0.0F),
        log_ratios(steps),
        ends(steps, 0),
        advantages(steps),
        returns(steps) {
    Rng rng(1, RandomPurpose::kAction, 0, 0);
    for (std::size_t t = 0; t < steps; ++t) {
      rewards[t] = rng.normal();
      values[t] = rng.normal();
      log_ratios[t] = 0.1F * rng.normal();
      if (t % 100 == 99) ends[t] = kTerminated;
    }
  }

  TrajectoryView view() {
    TrajectoryView view;
    view.rewards = rewards.data();
    view.values = values.data();
    view.bootstrap = bootstrap.data();
    view.ends = ends.data();
    return view;
  }

  std::vector<float> rewards, values, bootstrap, log_ratios;
  std::vector<std::uint8_t> ends;
  std::vector<float> advantages, returns;
};

}  // namespace prl
