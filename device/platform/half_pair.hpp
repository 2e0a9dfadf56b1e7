// Two numbers in half precision in one word, the first in its low half: how tensor cores take their operands.
//
//   IEEE 754 binary16: 11 bits of significand, up to 65504, 2^-24 apart below 2^-14; rounded to nearest, ties to even
//
// The host's conversions have the bits of the device's instructions (cvt.rn.f16x2.f32, PTX ISA section "cvt"), NaN
// apart, which stays NaN.
#pragma once

#include <bit>
#include <cstdint>

#include "core/numerics/float_math.hpp"
#include "core/numerics/host_device.hpp"

namespace prl {

using HalfPair = std::uint32_t;

inline constexpr float kLargestHalf = 65504.0F;

// The bits of x in half precision, |x| <= 65504 or NaN.
inline std::uint32_t half_bits(float x) {
  const std::uint32_t sign = std::bit_cast<std::uint32_t>(x) >> 16 & 0x8000U;
  const std::uint32_t bits = std::bit_cast<std::uint32_t>(x) & 0x7FFFFFFFU;
  constexpr std::uint32_t kInfinity = 0x7F800000U;
  constexpr std::uint32_t kLeastNormal = 0x38800000U;  // 2^-14
  if (bits > kInfinity) return 0x7FFFU;
  if (bits < kLeastNormal) {
    // A float from 1/2 on has the spacing of the small halves, so this sum rounds as they do.
    const float shifted = std::bit_cast<float>(bits) + 0.5F;
    return sign | (std::bit_cast<std::uint32_t>(shifted) - std::bit_cast<std::uint32_t>(0.5F));
  }
  const std::uint32_t rounded = bits + 0xFFFU + (bits >> 13 & 1U);
  return sign | ((rounded - (112U << 23)) >> 13);
}

// The number that those bits are.
inline float half_value(std::uint32_t bits) {
  const std::uint32_t sign = (bits & 0x8000U) << 16;
  if ((bits & 0x7C00U) == 0x7C00U) return std::bit_cast<float>(sign | 0x7F800000U | (bits & 0x3FFU) << 13);
  const float magnitude = std::bit_cast<float>((bits & 0x7FFFU) << 13) * 0x1p112F;
  return std::bit_cast<float>(std::bit_cast<std::uint32_t>(magnitude) | sign);
}

// What half precision can hold of x.
PRL_HOST_DEVICE inline float clip_to_half(float x) { return clip(x, -kLargestHalf, kLargestHalf); }

// Both rounded; |x| <= 65504 or NaN.
PRL_HOST_DEVICE inline HalfPair half_pair(float first, float second) {
#if defined(__CUDA_ARCH__) && __CUDA_ARCH__ < 800
  HalfPair pair;
  asm("{ .reg .b16 a, b; cvt.rn.f16.f32 a, %1; cvt.rn.f16.f32 b, %2; mov.b32 %0, {a, b}; }"
      : "=r"(pair)
      : "f"(first), "f"(second));
  return pair;
#elif defined(__CUDA_ARCH__)
  HalfPair pair;
  asm("cvt.rn.f16x2.f32 %0, %1, %2;" : "=r"(pair) : "f"(second), "f"(first));
  return pair;
#else
  return half_bits(first) | half_bits(second) << 16;
#endif
}

// x as half precision has it, |x| <= 65504 or NaN.
PRL_HOST_DEVICE inline float rounded_to_half(float x) {
#if defined(__CUDA_ARCH__)
  float rounded;
  asm("{ .reg .b16 half; cvt.rn.f16.f32 half, %1; cvt.f32.f16 %0, half; }" : "=f"(rounded) : "f"(x));
  return rounded;
#else
  return half_value(half_bits(x));
#endif
}

}  // namespace prl
