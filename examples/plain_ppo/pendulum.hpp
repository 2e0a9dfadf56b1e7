// The environment: swing a rod up and balance it, with a torque that is too weak to lift it at once.
//
//   reward   = -(angle^2 + 0.1 velocity^2 + 0.001 torque^2),   where the angle 0 is upright
//   velocity = velocity + (15 sin(angle) + 3 torque) dt
//   angle    = angle + velocity dt
//
// Source: Gymnasium's Pendulum-v1.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <numbers>
#include <random>

using Observation = std::array<float, 3>;

class Pendulum {
 public:
  static constexpr int kEpisodeSteps = 200;

  void reset(std::mt19937& generator) {
    angle_ = std::uniform_real_distribution(-std::numbers::pi, std::numbers::pi)(generator);
    velocity_ = std::uniform_real_distribution(-1.0, 1.0)(generator);
    steps_ = 0;
  }

  // Advances by one time step, and returns the reward.
  float step(float action) {
    constexpr double kTimeStep = 0.05;
    const double torque = std::clamp(static_cast<double>(action), -2.0, 2.0);
    const double tilt = std::remainder(angle_, 2 * std::numbers::pi);
    const double cost = tilt * tilt + 0.1 * velocity_ * velocity_ + 0.001 * torque * torque;
    velocity_ += (15 * std::sin(angle_) + 3 * torque) * kTimeStep;
    velocity_ = std::clamp(velocity_, -8.0, 8.0);
    angle_ += velocity_ * kTimeStep;
    ++steps_;
    return static_cast<float>(-cost);
  }

  Observation observe() const {
    return {static_cast<float>(std::cos(angle_)), static_cast<float>(std::sin(angle_)), static_cast<float>(velocity_)};
  }

  bool is_out_of_time() const { return steps_ == kEpisodeSteps; }

 private:
  double angle_ = 0.0;
  double velocity_ = 0.0;
  int steps_ = 0;
};
