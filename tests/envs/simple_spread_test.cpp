// The native simple_spread_v4 against whole episodes of mpe2's, from their first states.
#include "envs/multi_agent/simple_spread.hpp"

#include "tests/envs/records.hpp"
#include "tests/support/catch2.hpp"

namespace {

using namespace prl;

TEST_CASE("Observations, rewards and the length of episodes are mpe2's, through collisions too") {
  SimpleSpread world;
  int collisions = 0;
  int steps = 0;
  double error = 0.0;
  for (const std::vector<double>& row : read_gymnasium_records("simple_spread").rows) {
    auto next = row.begin();
    const int step = static_cast<int>(*next++);
    REQUIRE(step == steps++ % SimpleSpread::kTimeLimit);
    SimpleSpread first;
    for (auto* points : {&first.positions, &first.landmarks}) {
      for (auto& point : *points) point = {*next++, *next++};
    }
    if (step == 0) world = first;
    std::array<float, SimpleSpread::kAgents> actions{};
    for (float& action : actions) action = static_cast<float>(*next++);
    const auto rewards = world.step(actions.data());
    for (std::size_t agent = 0; agent < rewards.size(); ++agent) {
      std::array<float, SimpleSpread::kObservationSize> observation{};
      world.observe(agent, observation.data());
      for (const float value : observation) error += std::abs(static_cast<double>(value) - *next++);
    }
    for (const double reward : rewards) error += std::abs(reward - *next++);
    collisions += rewards[0] != rewards[1] ? 1 : 0;
  }
  CHECK(error < 1e-5);
  CHECK(collisions > 10);
}

TEST_CASE("Agents and landmarks start uniformly in the square, at rest") {
  constexpr int kResets = 4000;
  Rng rng(1, RandomPurpose::kInitialisation, 0, 0);
  SimpleSpread world;
  double squares = 0.0;
  for (int i = 0; i < kResets; ++i) {
    world.velocities[0] = {1.0, 1.0};
    world.reset(rng);
    squares += world.positions[2][1] * world.positions[2][1] + world.landmarks[1][0] * world.landmarks[1][0];
  }
  CHECK(squares / (2 * kResets) == Approx(1.0 / 3).margin(0.015));
  CHECK(world.velocities == SimpleSpread::Points{});
}

}  // namespace
