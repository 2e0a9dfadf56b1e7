#include "envs/multi_agent/simple_spread.hpp"

#include <algorithm>
#include <cmath>

namespace prl {
namespace {

constexpr double kTimeStep = 0.1;
constexpr double kDamping = 0.25;
constexpr double kPush = 5.0;
constexpr double kTouchingDistance = 0.3;
constexpr double kContactForce = 100.0;
constexpr double kContactMargin = 1e-3;

double distance(const std::array<double, 2>& a, const std::array<double, 2>& b) {
  return std::sqrt((a[0] - b[0]) * (a[0] - b[0]) + (a[1] - b[1]) * (a[1] - b[1]));
}

void add_contacts(const SimpleSpread::Points& positions, SimpleSpread::Points& forces) {
  for (std::size_t a = 0; a < positions.size(); ++a) {
    for (std::size_t b = a + 1; b < positions.size(); ++b) {
      const double apart = distance(positions[a], positions[b]);
      const double overlap = (kTouchingDistance - apart) / kContactMargin;
      if (overlap < -50.0 || apart == 0.0) continue;  // no force to speak of, or no direction
      const double penetration = (std::max(overlap, 0.0) + std::log1p(std::exp(-std::abs(overlap)))) * kContactMargin;
      for (std::size_t k = 0; k < 2; ++k) {
        const double force = kContactForce * (positions[a][k] - positions[b][k]) / apart * penetration;
        forces[a][k] += force;
        forces[b][k] -= force;
      }
    }
  }
}

}  // namespace

void SimpleSpread::reset(Rng& rng) {
  velocities = {};
  for (Points* points : {&positions, &landmarks}) {
    for (auto& point : *points) point = {rng.uniform(-1.0, 1.0), rng.uniform(-1.0, 1.0)};
  }
}

std::array<double, SimpleSpread::kAgents> SimpleSpread::step(const float* actions) {
  Points forces{};
  for (std::size_t a = 0; a < kAgents; ++a) {
    const int action = static_cast<int>(actions[a]);
    if (action > 0) forces[a][action > 2 ? 1 : 0] = action % 2 == 0 ? kPush : -kPush;
  }
  add_contacts(positions, forces);
  for (std::size_t a = 0; a < kAgents; ++a) {
    for (std::size_t k = 0; k < 2; ++k) {
      positions[a][k] += velocities[a][k] * kTimeStep;
      velocities[a][k] = velocities[a][k] * (1.0 - kDamping) + forces[a][k] * kTimeStep;
    }
  }
  double uncovered = 0.0;
  for (const auto& landmark : landmarks) {
    uncovered += std::min(
        {distance(positions[0], landmark), distance(positions[1], landmark), distance(positions[2], landmark)});
  }
  std::array<double, kAgents> rewards{};
  for (std::size_t a = 0; a < kAgents; ++a) {
    rewards[a] = -0.5 * uncovered;
    for (std::size_t b = 0; b < kAgents; ++b) {
      if (b != a && distance(positions[a], positions[b]) < kTouchingDistance) rewards[a] -= 0.5;
    }
  }
  return rewards;
}

void SimpleSpread::observe(std::size_t agent, float* observation) const {
  const auto write = [&observation](const std::array<double, 2>& point, const std::array<double, 2>& origin) {
    for (std::size_t k = 0; k < 2; ++k) *observation++ = static_cast<float>(point[k] - origin[k]);
  };
  write(velocities[agent], {});
  write(positions[agent], {});
  for (const auto& landmark : landmarks) write(landmark, positions[agent]);
  for (std::size_t other = 0; other < kAgents; ++other) {
    if (other != agent) write(positions[other], positions[agent]);
  }
  std::fill_n(observation, 4, 0.0F);
}

}  // namespace prl
