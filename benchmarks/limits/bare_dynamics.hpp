// The dynamics of the environments alone, in as few operations as single precision needs: what a step could cost
// without rewards, ends and resets. Equations and sources are in each environment's header, against whose step
// bare_stepping.cpp holds these.
#pragma once

#include <array>
#include <bit>
#include <cstdint>

#include "core/numerics/float_math.hpp"
#include "envs/acrobot.hpp"
#include "envs/angle.hpp"
#include "envs/cartpole.hpp"
#include "envs/mountain_car.hpp"
#include "envs/mountain_car_continuous.hpp"
#include "envs/pendulum.hpp"

namespace prl {

struct BareCartPole {
  using Environment = CartPole<float>;
  using State = std::array<float, 4>;                           // x, x_dot, theta, theta_dot
  static constexpr State kGreatest = {2.4F, 3.0F, 0.2F, 3.0F};  // of states that steps begin in, either way

  // No step begins beyond 12 degrees, where an episode has ended: polynomials in theta^2 do, as in the environment.
  // Their coefficients take in constant factors: with k = m_p l / M,
  //
  //   sine = g sin theta,  cosine = k / g cos theta,  quotient = g tau / (l (4/3 - m_p cos^2 theta / M)),
  //
  // so that `temp` is g / k times the environment's, and `gained` g times what theta_dot gains.
  static State step(const State& state, float action) {
    constexpr float kTimeStep = 0.02F;
    constexpr float kGravity = 9.8F;
    constexpr float kPoleShare = 0.1F * 0.5F / 1.1F;
    constexpr float kPush = kGravity / kPoleShare * 10.0F / 1.1F;
    const auto [x, x_dot, theta, theta_dot] = state;
    const float square = theta * theta;
    const float sine = theta * multiply_add(square, multiply_add(square, 8.1454086e-2F, -1.6333275F), kGravity);
    const float cosine = multiply_add(square, multiply_add(square, 1.9255364e-4F, -2.3190901e-3F), 4.6382188e-3F);
    const float quotient = multiply_add(square, multiply_add(square, 9.1408273e-3F, -2.307964e-2F), 3.1551217e-1F);
    const float temp = multiply_add(theta_dot * theta_dot, sine, multiply_add(action, 2.0F * kPush, -kPush));
    const float gained = multiply_add(-cosine, temp, sine) * quotient;
    const float pushed = multiply_add(kTimeStep * kPoleShare / kGravity, temp, x_dot);
    return {multiply_add(kTimeStep, x_dot, x), multiply_add(-cosine, gained, pushed),
            multiply_add(kTimeStep, theta_dot, theta), multiply_add(1.0F / kGravity, gained, theta_dot)};
  }
};

struct BarePendulum {
  using Environment = Pendulum<float>;
  using State = std::array<float, 2>;  // theta, theta_dot
  static constexpr State kGreatest = {3.14F, 8.0F};

  static State step(const State& state, float action) {
    constexpr float kTimeStep = 0.05F;
    const auto [theta, theta_dot] = state;
    const float torque = clip(action, -2.0F, 2.0F);
    const float pushed = multiply_add(3.0F * kTimeStep, torque, theta_dot);
    const float speed = clip(multiply_add(15.0F * kTimeStep, wrap_with_sine(theta).sine, pushed), -8.0F, 8.0F);
    return {multiply_add(kTimeStep, speed, theta), speed};
  }
};

struct Direction {
  float sine;
  float cosine;  // within 5e-8
};

// Of any angle, from one reduction.
inline Direction direction_of(float angle) {
  const HalfTurns turns = reduce_by_half_turns(angle);
  const float square = turns.rest * turns.rest;
  float even = 2.31524167e-5F;
  even = multiply_add(even, square, -1.38536295e-3F);
  even = multiply_add(even, square, 4.16635732e-2F);
  even = multiply_add(even, square, -4.99999048e-1F);
  even = multiply_add(even, square, 1.0F);
  return {turns.sine(), turns.signed_as_n(even)};
}

// What a loop takes that is written from CartPole's equations for any angle, with one quotient. Shown beside the limit.
struct AnyAngleCartPole : BareCartPole {
  static State step(const State& state, float action) {
    constexpr float kTimeStep = 0.02F;
    constexpr float kHalfLength = 0.5F;
    constexpr float kPoleShare = 0.1F / 1.1F;  // of the mass
    constexpr float kPush = 10.0F / 1.1F;
    const auto [x, x_dot, theta, theta_dot] = state;
    const Direction pole = direction_of(theta);
    const float push = multiply_add(action, 2.0F * kPush, -kPush);
    const float temp = multiply_add(kPoleShare * kHalfLength * theta_dot * theta_dot, pole.sine, push);
    const float inertia = multiply_add(-kPoleShare * kHalfLength * pole.cosine, pole.cosine, kHalfLength * 4.0F / 3.0F);
    const float theta_acceleration = multiply_add(-pole.cosine, temp, 9.8F * pole.sine) / inertia;
    const float acceleration = multiply_add(-kPoleShare * kHalfLength * pole.cosine, theta_acceleration, temp);
    return {multiply_add(kTimeStep, x_dot, x), multiply_add(kTimeStep, acceleration, x_dot),
            multiply_add(kTimeStep, theta_dot, theta), multiply_add(kTimeStep, theta_acceleration, theta_dot)};
  }
};

// With the denominators multiplied out, the accelerations solve
//
//   (d1 d2 ; d2 5/4) (theta1_acc, theta2_acc) = (-phi1, torque - theta1_dot^2 sin theta2 / 2 - phi2),
//
// whose determinant is 45/16 - cos^2 theta2 / 4: its inverse is a polynomial, and nothing is divided. A step of
// Runge-Kutta is written for second derivatives (Nystroem's form).
struct BareAcrobot {
  using Environment = Acrobot<float>;
  using State = std::array<float, 4>;  // theta1, theta2, theta1_dot, theta2_dot
  static constexpr State kGreatest = {3.14F, 3.14F, 6.0F, 12.0F};

  static State step(const State& state, float action) {
    constexpr float kTimeStep = 0.2F;
    constexpr float kHalf = kTimeStep / 2;
    const float torque = action - 1.0F;
    const auto [theta1, theta2, speed1, speed2] = state;
    const float half1 = multiply_add(kHalf, speed1, theta1);
    const float half2 = multiply_add(kHalf, speed2, theta2);
    const float whole1 = multiply_add(kTimeStep, speed1, theta1);
    const float whole2 = multiply_add(kTimeStep, speed2, theta2);
    const Pair a = accelerations(theta1, theta2, speed1, speed2, torque);
    const Pair b = accelerations(half1, half2, multiply_add(kHalf, a.first, speed1),
                                 multiply_add(kHalf, a.second, speed2), torque);
    const Pair c =
        accelerations(multiply_add(kHalf * kHalf, a.first, half1), multiply_add(kHalf * kHalf, a.second, half2),
                      multiply_add(kHalf, b.first, speed1), multiply_add(kHalf, b.second, speed2), torque);
    const Pair d = accelerations(
        multiply_add(kHalf * kTimeStep, b.first, whole1), multiply_add(kHalf * kTimeStep, b.second, whole2),
        multiply_add(kTimeStep, c.first, speed1), multiply_add(kTimeStep, c.second, speed2), torque);
    const Pair middle = {b.first + c.first, b.second + c.second};
    return {wrap_to_half_turn(multiply_add(kTimeStep * kTimeStep / 6, a.first + middle.first, whole1)),
            wrap_to_half_turn(multiply_add(kTimeStep * kTimeStep / 6, a.second + middle.second, whole2)),
            clip(multiply_add(kTimeStep / 6, multiply_add(2.0F, middle.first, a.first + d.first), speed1),
                 -Environment::kMaxSpeed1, Environment::kMaxSpeed1),
            clip(multiply_add(kTimeStep / 6, multiply_add(2.0F, middle.second, a.second + d.second), speed2),
                 -Environment::kMaxSpeed2, Environment::kMaxSpeed2)};
  }

 private:
  struct Pair {
    float first;  // link
    float second;
  };

  static Pair accelerations(float theta1, float theta2, float speed1, float speed2, float torque) {
    const Direction one = direction_of(theta1);
    const Direction two = direction_of(theta2);
    const float square = two.cosine * two.cosine;
    float inverse = 2.7937853e-5F;
    inverse = multiply_add(inverse, square, 2.4445621e-4F);
    inverse = multiply_add(inverse, square, 2.8112465e-3F);
    inverse = multiply_add(inverse, square, 3.1604696e-2F);
    inverse = multiply_add(inverse, square, 3.5555556e-1F);
    const float phi2 = 4.9F * multiply_add(one.sine, two.cosine, one.cosine * two.sine);
    const float spin = speed2 * multiply_add(0.5F, speed2, speed1);
    const float phi1 = multiply_add(-spin, two.sine, multiply_add(14.7F, one.sine, phi2));
    const float push = multiply_add(-0.5F * speed1 * speed1, two.sine, torque - phi2);
    const float d1 = 3.5F + two.cosine;
    const float d2 = multiply_add(0.5F, two.cosine, 1.25F);
    return {-inverse * multiply_add(1.25F, phi1, d2 * push), inverse * multiply_add(d1, push, d2 * phi1)};
  }
};

// Both forms. -0.0025 cos(3 x) is a polynomial in x^2 on the track, within 2e-10; the environment's state is single.
template <typename Car>
struct BareMountainCar {
  using Environment = Car;
  using State = std::array<float, 2>;  // position, velocity
  static constexpr State kGreatest = {1.2F, 0.07F};

  static State step(const State& state, float action) {
    const auto [position, velocity] = state;
    const float square = position * position;
    float slope = -2.156365e-6F;
    slope = multiply_add(slope, square, 3.9504633e-5F);
    slope = multiply_add(slope, square, -4.056745e-4F);
    slope = multiply_add(slope, square, 2.5306845e-3F);
    slope = multiply_add(slope, square, -8.4373651e-3F);
    slope = multiply_add(slope, square, 1.1249988e-2F);
    slope = multiply_add(slope, square, -2.4999998e-3F);
    const float speed = clip(pushed(action, velocity) + slope, -Car::kMaxSpeed, Car::kMaxSpeed);
    const float moved = position + speed;
    return {clip(moved, Car::kMinPosition, Car::kMaxPosition), masked_select(moved <= Car::kMinPosition, 0.0F, speed)};
  }

 private:
  static float pushed(float action, float velocity) {
    if constexpr (Car::kDiscrete) {
      return multiply_add(action, 0.001F, velocity - 0.001F);
    } else {
      return multiply_add(clip(action, -Car::kMaxForce, Car::kMaxForce), 0.0015F, velocity);
    }
  }
};

}  // namespace prl
