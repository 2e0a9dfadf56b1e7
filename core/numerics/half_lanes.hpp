// Halves (IEEE 754 binary16) of a register of floats at a time, where the processor converts them: beside core/numerics/lanes.hpp the only
// place with intrinsics. Compilers do not find these instructions in integer arithmetic.
//
// Both functions do whole groups from the front and return how many elements that were; the rest is for the caller, one
// element at a time, with the same bits.
#pragma once

#include <cstddef>
#include <cstring>
#include <span>

#if defined(__F16C__)
#include <immintrin.h>
#elif defined(__aarch64__)
#include <arm_neon.h>
#endif

namespace prl {

#if defined(__F16C__)

inline constexpr std::size_t kHalfLanes = 8;

// Writes the halves nearest to `values`, ties to even, two bytes each.
inline std::size_t store_halves(std::span<const float> values, std::byte* halves) {
  const std::size_t whole = values.size() / kHalfLanes * kHalfLanes;
  for (std::size_t i = 0; i < whole; i += kHalfLanes) {
    const __m128i group = _mm256_cvtps_ph(_mm256_loadu_ps(values.data() + i), _MM_FROUND_TO_NEAREST_INT);
    std::memcpy(halves + 2 * i, &group, sizeof(group));
  }
  return whole;
}

// Adds `factor` times each half to `sum`.
inline std::size_t add_halves(const std::byte* halves, float factor, std::span<float> sum) {
  const std::size_t whole = sum.size() / kHalfLanes * kHalfLanes;
  const __m256 factors = _mm256_set1_ps(factor);
  for (std::size_t i = 0; i < whole; i += kHalfLanes) {
    __m128i group;
    std::memcpy(&group, halves + 2 * i, sizeof(group));
    const __m256 products = _mm256_mul_ps(factors, _mm256_cvtph_ps(group));
    _mm256_storeu_ps(sum.data() + i, _mm256_add_ps(_mm256_loadu_ps(sum.data() + i), products));
  }
  return whole;
}

#elif defined(__aarch64__)

inline constexpr std::size_t kHalfLanes = 4;

inline std::size_t store_halves(std::span<const float> values, std::byte* halves) {
  const std::size_t whole = values.size() / kHalfLanes * kHalfLanes;
  for (std::size_t i = 0; i < whole; i += kHalfLanes) {
    const float16x4_t group = vcvt_f16_f32(vld1q_f32(values.data() + i));
    std::memcpy(halves + 2 * i, &group, sizeof(group));
  }
  return whole;
}

inline std::size_t add_halves(const std::byte* halves, float factor, std::span<float> sum) {
  const std::size_t whole = sum.size() / kHalfLanes * kHalfLanes;
  for (std::size_t i = 0; i < whole; i += kHalfLanes) {
    float16x4_t group;
    std::memcpy(&group, halves + 2 * i, sizeof(group));
    vst1q_f32(sum.data() + i, vaddq_f32(vld1q_f32(sum.data() + i), vmulq_n_f32(vcvt_f32_f16(group), factor)));
  }
  return whole;
}

#else

inline std::size_t store_halves(std::span<const float>, std::byte*) { return 0; }
inline std::size_t add_halves(const std::byte*, float, std::span<float>) { return 0; }

#endif

}  // namespace prl
