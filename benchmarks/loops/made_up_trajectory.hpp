// The targets of a trajectory of one environment, which has random rewards and values and ends an episode every 100
// steps.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "algorithms/returns/discounted_returns.hpp"
#include "algorithms/returns/generalised_advantage.hpp"
#include "algorithms/returns/vtrace.hpp"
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

  void compute_gae() { generalised_advantage(view(), steps(), 0.99F, 0.95F, advantages, returns); }
  void compute_vtrace() {
    vtrace({rewards.data(), ends.data(), log_ratios.data(), values.data(), bootstrap.data()}, steps(), {}, returns,
           advantages);
  }
  void compute_discounted() { discounted_returns(view(), steps(), 0.99F, ReturnKind::kRewardToGo, returns); }

  int steps() const { return static_cast<int>(rewards.size()); }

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
