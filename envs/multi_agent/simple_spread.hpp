// Cooperative navigation: three agents are to cover three landmarks without colliding.
//
//   x' = x + v dt,   v' = (1 - damping) v + (5 u + contact forces) dt,   u one of 0, -x, +x, -y, +y
//   reward_i = -1/2 sum over landmarks of the distance to the nearest agent - 1/2 collisions of agent i
//   observation_i = (v_i, x_i, landmarks - x_i, other agents - x_i, four zeros for messages)
//
// Source: Lowe et al., "Multi-agent actor-critic for mixed cooperative-competitive environments" (2017), as mpe2 1.2.0 has it
// in simple_spread_v4 with default arguments. Deviation: first states have its distribution and this suite's random numbers.
#pragma once

#include <array>
#include <string_view>

#include "core/numerics/random.hpp"
#include "envs/runtime/simulator_backend.hpp"

namespace prl {

struct SimpleSpread {
  static constexpr std::string_view kName = "simple_spread_v4";
  static constexpr int kAgents = 3;
  static constexpr int kObservationSize = 18;
  static constexpr int kActionCount = 5;
  static constexpr int kTimeLimit = 25;
  using Points = std::array<std::array<double, 2>, kAgents>;

  Points positions{};
  Points velocities{};
  Points landmarks{};

  void reset(Rng& rng);
  // Takes one action per agent and returns their rewards.
  std::array<double, kAgents> step(const float* actions);
  void observe(std::size_t agent, float* observation) const;
};

SimulatorBackend simple_spread_backend();

}  // namespace prl
