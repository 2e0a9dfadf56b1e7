// Angles, wrapped to one turn around 0.
#pragma once

#include <bit>
#include <cstdint>

#include "core/numerics/float_math.hpp"
#include "core/numerics/host_device.hpp"

namespace prl {

// The angle in [-pi, pi], up to rounding, that differs from `angle` by whole turns; for |angle| <= 8192. Branch-free.
PRL_HOST_DEVICE inline float wrap_to_half_turn(float angle) {
  // Adding and subtracting 1.5 * 2^23 rounds to the nearest integer. 2 pi = 6.28125 + 1.9353e-3, whose first part
  // times a whole number of turns is exact.
  const float turns = multiply_add(angle, 0.159154943091895336F, 12582912.0F) - 12582912.0F;
  return multiply_add(turns, -1.93530717958647693e-3F, multiply_add(turns, -6.28125F, angle));
}

// An angle as n pi + rest, with the rest in [-pi/2, pi/2]: sine and cosine are the rest's, with the other sign where n is
// odd.
struct HalfTurns {
  float rest;
  std::uint32_t sign;  // the bit of a float's sign where n is odd, else 0

  // sin rest = rest + rest^3 p(rest^2), fitted for the least largest relative error, 6e-9 before rounding.
  PRL_HOST_DEVICE float sine() const {
    const float square = rest * rest;
    float p = 2.60578054e-6F;
    p = multiply_add(p, square, -1.98096028e-4F);
    p = multiply_add(p, square, 8.33306648e-3F);
    p = multiply_add(p, square, -1.66666597e-1F);
    return signed_as_n(multiply_add(p * square, rest, rest));
  }
  PRL_HOST_DEVICE float signed_as_n(float value) const {
    return std::bit_cast<float>(std::bit_cast<std::uint32_t>(value) ^ sign);
  }
};

// For |angle| <= 8192; branch-free.
PRL_HOST_DEVICE inline HalfTurns reduce_by_half_turns(float angle) {
  // As above; the last bit of the sum is that of n.
  const float shifted = multiply_add(angle, 0.318309886183790672F, 12582912.0F);
  const float n = shifted - 12582912.0F;
  return {multiply_add(n, -9.67653589793e-4F, multiply_add(n, -3.140625F, angle)), std::bit_cast<std::uint32_t>(shifted)
                                                                                       << 31};
}

template <typename Real>
struct WrappedAngle {
  Real angle;  // in [-pi, pi]
  Real sine;
};

// Both from one reduction: the wrapped angle is the rest where n is even, else half a turn away.
PRL_HOST_DEVICE inline WrappedAngle<float> wrap_with_sine(float angle) {
  constexpr std::uint32_t kSignBit = 0x80000000u;
  constexpr float kPi = 3.14159265358979324F;
  const HalfTurns turns = reduce_by_half_turns(angle);
  const std::uint32_t half_turn =
      std::bit_cast<std::uint32_t>(kPi) | (std::bit_cast<std::uint32_t>(turns.rest) & kSignBit);
  const std::uint32_t mask = 0u - (turns.sign >> 31);
  return {turns.rest - std::bit_cast<float>(half_turn & mask), turns.sine()};
}

}  // namespace prl
