// CartPole-v1: keep a pole upright on a cart that is pushed left or right with 10 N.
//
//   temp        = (F + m_p l theta_dot^2 sin theta) / M
//   theta_acc   = (g sin theta - temp cos theta) / (l (4/3 - m_p cos^2 theta / M))
//   x_acc       = temp - m_p l theta_acc cos theta / M
//   explicit Euler with tau = 0.02; g = 9.8, m_p = 0.1, M = 1.1, l = 0.5 (half the pole)
//   terminated when |x| > 2.4 or |theta| > 12 degrees; reward 1 for every step, the terminating one included
//
// Source: Barto, Sutton, Anderson, "Neuronlike adaptive elements" (IEEE SMC-13, 1983), in the form of Gymnasium 1.x,
// gymnasium/envs/classic_control/cartpole.py.
// Deviation: none in double. In single precision products and sums fuse, and a step has to begin where an episode may
// be: |theta| <= 0.27, so that sine, cosine and the quotient are short polynomials. Steps after termination, which
// Gymnasium rewards with 0, do not occur: VectorEnv resets first.
#pragma once

#include <cmath>
#include <numbers>
#include <string_view>

#include "core/numerics/float_math.hpp"
#include "core/numerics/host_device.hpp"
#include "core/numerics/random.hpp"

namespace prl {

template <typename Real>
struct CartPole {
  using Scalar = Real;
  static constexpr std::string_view kName = "CartPole-v1";
  static constexpr bool kDiscrete = true;
  static constexpr int kStateSize = 4;
  static constexpr int kObservationSize = 4;
  static constexpr int kActionSize = 1;
  static constexpr int kActionCount = 2;
  static constexpr int kTimeLimit = 500;
  static constexpr bool kTerminates = true;

  static constexpr Real kMaxPosition = Real(2.4);                           // metres
  static constexpr Real kMaxAngle = Real(12 * 2 * std::numbers::pi / 360);  // radians

  struct State {
    Real x;          // metres
    Real x_dot;      // metres per second
    Real theta;      // radians
    Real theta_dot;  // radians per second
  };

  struct Outcome {
    Real reward;
    bool terminated;
  };

  // Every component uniform in [-0.05, 0.05).
  PRL_HOST_DEVICE static void reset(State& state, Rng& rng) {
    constexpr Real kBound = Real(0.05);
    state.x = rng.uniform<Real>(-kBound, kBound);
    state.x_dot = rng.uniform<Real>(-kBound, kBound);
    state.theta = rng.uniform<Real>(-kBound, kBound);
    state.theta_dot = rng.uniform<Real>(-kBound, kBound);
  }

  // One step of 0.02 s; action[0] is 0 (push left) or 1 (push right).
  PRL_HOST_DEVICE static Outcome step(State& state, const Real* action) {
    const Accelerations acceleration = accelerations(state, action[0]);
    state.x = after_a_step(state.x, state.x_dot);
    state.x_dot = after_a_step(state.x_dot, acceleration.x);
    state.theta = after_a_step(state.theta, state.theta_dot);
    state.theta_dot = after_a_step(state.theta_dot, acceleration.theta);
    const bool off_track = std::abs(state.x) > kMaxPosition;
    const bool fallen = std::abs(state.theta) > kMaxAngle;
    // Not `||`: a branch here would keep the loop over environments from being vectorised.
    return {Real(1), static_cast<bool>(off_track | fallen)};
  }

  // The state itself: (x, x_dot, theta, theta_dot).
  PRL_HOST_DEVICE static void observe(const State& state, Real* observation) {
    observation[0] = state.x;
    observation[1] = state.x_dot;
    observation[2] = state.theta;
    observation[3] = state.theta_dot;
  }

 private:
  struct Accelerations {
    Real x;      // metres per second squared
    Real theta;  // radians per second squared
  };

  static constexpr Real kGravity = Real(9.8);

  PRL_HOST_DEVICE static Real after_a_step(Real value, Real rate) {
    constexpr Real kTimeStep = Real(0.02);
    if constexpr (sizeof(Real) == sizeof(float)) {
      return multiply_add(kTimeStep, rate, value);
    } else {
      return value + kTimeStep * rate;
    }
  }

  PRL_HOST_DEVICE static Accelerations accelerations(const State& state, Real action) {
    if constexpr (sizeof(Real) == sizeof(float)) {
      return fused_accelerations(state, action);
    } else {
      constexpr Real kTotalMass = Real(0.1 + 1.0);
      constexpr Real kPoleMass = Real(0.1);
      constexpr Real kHalfLength = Real(0.5);
      constexpr Real kPoleMassLength = Real(0.1 * 0.5);
      const Real force = action > Real(0.5) ? Real(10) : Real(-10);
      const Real cos_theta = std::cos(state.theta);
      const Real sin_theta = std::sin(state.theta);
      const Real temp = (force + kPoleMassLength * (state.theta_dot * state.theta_dot) * sin_theta) / kTotalMass;
      const Real inertia = kHalfLength * (Real(4.0 / 3.0) - kPoleMass * (cos_theta * cos_theta) / kTotalMass);
      const Real theta_acceleration = (kGravity * sin_theta - cos_theta * temp) / inertia;
      return {temp - kPoleMassLength * theta_acceleration * cos_theta / kTotalMass, theta_acceleration};
    }
  }

  // sin theta / theta, cos theta and the quotient 1 / (l (4/3 - m_p cos^2 theta / M)) are polynomials in theta^2, which
  // were fitted on |theta| <= 0.27: their relative errors are within 4e-9, 3e-8 and 1.1e-7.
  PRL_HOST_DEVICE static Accelerations fused_accelerations(const State& state, float action) {
    constexpr float kHalfMassShare = 0.5F * 0.1F / 1.1F;
    constexpr float kPush = 10.0F / 1.1F;
    const float square = state.theta * state.theta;
    const float sine = state.theta * multiply_add(square, multiply_add(square, 8.31322e-3F, -0.16666621F), 1.0F);
    const float cosine = multiply_add(square, multiply_add(square, 4.152591e-2F, -0.49999683F), 1.0F);
    const float quotient = multiply_add(square, multiply_add(square, 4.663687e-2F, -0.11775327F), 1.60975596F);
    const float push = multiply_add(action, 2.0F * kPush, -kPush);
    const float temp = multiply_add(kHalfMassShare * state.theta_dot * state.theta_dot, sine, push);
    const float theta_acceleration = multiply_add(-cosine, temp, kGravity * sine) * quotient;
    return {multiply_add(-kHalfMassShare * cosine, theta_acceleration, temp), theta_acceleration};
  }
};

}  // namespace prl
