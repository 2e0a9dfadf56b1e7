// Steps the environments of an evaluation, and sums each agent's rewards over the first episode of its world.
#pragma once

#include <vector>

#include "core/policies/network_layout.hpp"
#include "core/rollouts/episode_end.hpp"
#include "envs/runtime/simulator_vector_env.hpp"

namespace prl {

class AgentReturnCounter {
 public:
  // `returns` is [worlds][agents] and starts at 0. It is not used for a single agent. All arguments must outlive this.
  AgentReturnCounter(SimulatorVectorEnv& worlds, const NetworkLayout& layout, double* returns)
      : worlds_(worlds), layout_(layout), returns_(returns), finished_(area(worlds.count(), 1)) {}

  void observe(float* rows) const { worlds_.observe(rows); }
  const float* rewards() const { return worlds_.rewards(); }
  const std::uint8_t* ends() const { return worlds_.ends(); }

  void step(const float* actions) {
    worlds_.step(actions);
    const int agents = layout_.spec.agents;
    for (int world = 0; world < worlds_.count(); ++world) {
      if (finished_[area(world, 1)]) continue;
      const bool ended = ends_the_game(ends()[world]);
      const float* rows = ended ? worlds_.final_observations() : worlds_.observations();
      for (int row = world * agents; row < (world + 1) * agents; ++row) {
        returns_[row] += static_cast<double>(*layout_.fields.reward.of(rows, row));
      }
      finished_[area(world, 1)] = ended;
    }
  }

 private:
  SimulatorVectorEnv& worlds_;
  const NetworkLayout& layout_;
  double* returns_;
  std::vector<bool> finished_;
};

}  // namespace prl
