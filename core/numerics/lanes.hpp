// One SIMD register of floats, one of words, and a list of flags: with core/numerics/half_lanes.hpp the only place with
// intrinsics. Each operation rounds lane by lane exactly like the scalar one, so results do not depend on the width.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>

#include "core/numerics/float_math.hpp"

#if defined(__AVX512F__)
#include <immintrin.h>
#elif defined(__AVX2__) && defined(__FMA__)
#include <immintrin.h>
#elif defined(__aarch64__)
#include <arm_neon.h>
#endif

namespace prl {

#if defined(__AVX512F__)

inline constexpr int kLaneCount = 16;
inline constexpr int kRegisterCount = 32;

struct Lanes {
  __m512 value;
  static Lanes broadcast(float x) { return {_mm512_set1_ps(x)}; }
  static Lanes load(const float* p) { return {_mm512_loadu_ps(p)}; }
  // Loads the first `count` lanes, zero beyond; nothing past them is touched.
  static Lanes load_partial(const float* p, int count) {
    return {_mm512_maskz_loadu_ps(static_cast<__mmask16>((1u << count) - 1u), p)};
  }
  void store(float* p) const { _mm512_storeu_ps(p, value); }
  void store_partial(float* p, int count) const {
    _mm512_mask_storeu_ps(p, static_cast<__mmask16>((1u << count) - 1u), value);
  }
};
inline Lanes multiply_add(Lanes a, Lanes b, Lanes c) { return {_mm512_fmadd_ps(a.value, b.value, c.value)}; }

#else

#if defined(__AVX2__) && defined(__FMA__)

inline constexpr int kLaneCount = 8;
inline constexpr int kRegisterCount = 16;

struct Lanes {
  __m256 value;
  static Lanes broadcast(float x) { return {_mm256_set1_ps(x)}; }
  static Lanes load(const float* p) { return {_mm256_loadu_ps(p)}; }
  static Lanes load_partial(const float* p, int count) {
    return {
        _mm256_maskload_ps(p, _mm256_cmpgt_epi32(_mm256_set1_epi32(count), _mm256_setr_epi32(0, 1, 2, 3, 4, 5, 6, 7)))};
  }
  void store(float* p) const { _mm256_storeu_ps(p, value); }
  void store_partial(float* p, int count) const {
    alignas(32) float lanes[kLaneCount];
    _mm256_store_ps(lanes, value);
    for (int i = 0; i < count; ++i) p[i] = lanes[i];
  }
};
inline Lanes multiply_add(Lanes a, Lanes b, Lanes c) { return {_mm256_fmadd_ps(a.value, b.value, c.value)}; }

#elif defined(__aarch64__)

inline constexpr int kLaneCount = 4;
inline constexpr int kRegisterCount = 32;

struct Lanes {
  float32x4_t value;
  static Lanes broadcast(float x) { return {vdupq_n_f32(x)}; }
  static Lanes load(const float* p) { return {vld1q_f32(p)}; }
  static Lanes load_partial(const float* p, int count) {
    return {float32x4_t{count > 0 ? p[0] : 0.0F, count > 1 ? p[1] : 0.0F, count > 2 ? p[2] : 0.0F,
                        count > 3 ? p[3] : 0.0F}};
  }
  void store(float* p) const { vst1q_f32(p, value); }
  void store_partial(float* p, int count) const {
    for (int i = 0; i < count; ++i) p[i] = value[i];
  }
};
inline Lanes multiply_add(Lanes a, Lanes b, Lanes c) { return {vfmaq_f32(c.value, a.value, b.value)}; }

#else

inline constexpr int kLaneCount = 4;
inline constexpr int kRegisterCount = 16;

// GCC and Clang lower this to whatever the target has.
struct Lanes {
  typedef float Vector __attribute__((vector_size(16)));
  Vector value;
  static Lanes broadcast(float x) { return {Vector{x, x, x, x}}; }
  static Lanes load(const float* p) { return {Vector{p[0], p[1], p[2], p[3]}}; }
  static Lanes load_partial(const float* p, int count) {
    Lanes lanes{Vector{}};
    for (int i = 0; i < count; ++i) lanes.value[i] = p[i];
    return lanes;
  }
  void store(float* p) const {
    for (int i = 0; i < kLaneCount; ++i) p[i] = value[i];
  }
  void store_partial(float* p, int count) const {
    for (int i = 0; i < count; ++i) p[i] = value[i];
  }
};
inline Lanes multiply_add(Lanes a, Lanes b, Lanes c) {
  for (int i = 0; i < kLaneCount; ++i) c.value[i] = multiply_add(a.value[i], b.value[i], c.value[i]);
  return c;
}

#endif
#endif

// Compilers read an operand from memory again for each of its uses where that takes an instruction less, which costs more
// than it saves where loads are what a loop waits for.
inline void keep_in_register([[maybe_unused]] Lanes& lanes) {
#if defined(__AVX512F__)
  __asm__("" : "+v"(lanes.value));
#elif defined(__AVX2__) && defined(__FMA__)
  __asm__("" : "+x"(lanes.value));
#endif
}

#if defined(__AVX2__) && !defined(__AVX512F__)
// The numbers of the bits that are set in a byte, a byte each.
inline constexpr auto kSetBits = [] {
  std::array<std::uint64_t, 256> of{};
  for (unsigned set = 0; set < 256; ++set) {
    unsigned at = 0;
    for (unsigned bit = 0; bit < 8; ++bit) {
      if ((set >> bit & 1u) != 0) of[set] |= std::uint64_t{bit} << (8 * at++);
    }
  }
  return of;
}();
#endif

// A flag for each lane, 0 where it is not set.
using GroupFlags = std::array<std::int32_t, kLaneCount>;

// Writes them as bytes [kLaneCount]: flags are 0 to 127.
inline void store_as_bytes(const GroupFlags& flags, std::uint8_t* bytes) {
#if defined(__AVX512F__)
  // The masked form: of the plain one g++ 12 warns that it reads what is not initialised.
  const __m128i narrow = _mm512_maskz_cvtepi32_epi8(0xFFFF, _mm512_loadu_si512(flags.data()));
  _mm_storeu_si128(reinterpret_cast<__m128i*>(bytes), narrow);
#elif defined(__AVX2__) && defined(__FMA__)
  const __m256i group = _mm256_loadu_si256(reinterpret_cast<const __m256i*>(flags.data()));
  const __m128i words = _mm_packs_epi32(_mm256_castsi256_si128(group), _mm256_extracti128_si256(group, 1));
  _mm_storel_epi64(reinterpret_cast<__m128i*>(bytes), _mm_packs_epi16(words, words));
#else
  __asm__("" : : "m"(flags));  // taken from a register one by one, they cost more
  for (std::size_t i = 0; i < flags.size(); ++i) bytes[i] = static_cast<std::uint8_t>(flags[i]);
#endif
}

// Writes first + i for each flag i that is set to `numbers`, in order, and returns how many there are. `numbers` has
// kLaneCount elements; those behind the ones that were written hold anything.
inline int list_set_flags(const GroupFlags& flags, std::int32_t first, std::int32_t* numbers) {
#if defined(__AVX512F__)
  const __m512i lanes = _mm512_setr_epi32(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15);
  const __m512i group = _mm512_loadu_si512(flags.data());
  const __mmask16 set = _mm512_test_epi32_mask(group, group);
  const __m512i candidates = _mm512_add_epi32(lanes, _mm512_set1_epi32(first));
  _mm512_storeu_si512(numbers, _mm512_maskz_compress_epi32(set, candidates));
  return std::popcount(static_cast<std::uint32_t>(set));
#elif defined(__AVX2__) && defined(__FMA__)
  const __m256i group = _mm256_loadu_si256(reinterpret_cast<const __m256i*>(flags.data()));
  const __m256i clear = _mm256_cmpeq_epi32(group, _mm256_setzero_si256());
  const unsigned set = 0xFFu ^ static_cast<unsigned>(_mm256_movemask_ps(_mm256_castsi256_ps(clear)));
  const __m256i members = _mm256_cvtepu8_epi32(_mm_loadl_epi64(reinterpret_cast<const __m128i*>(&kSetBits[set])));
  _mm256_storeu_si256(reinterpret_cast<__m256i*>(numbers), _mm256_add_epi32(_mm256_set1_epi32(first), members));
  return std::popcount(set);
#else
  int listed = 0;
  for (std::int32_t i = 0; i < kLaneCount; ++i) {
    numbers[listed] = first + i;  // and overwritten where the flag is 0: a branch would often be mispredicted
    listed += static_cast<int>(flags[static_cast<std::size_t>(i)] != 0);
  }
  return listed;
#endif
}

// As many words of 32 bits. Those with even and those with odd numbers are each in the low halves of 64 bits, so that a
// product fits; high halves hold anything.
struct WordLanes {
  typedef std::uint64_t Vector __attribute__((vector_size(kLaneCount * 4)));
  Vector even, odd;
  static WordLanes broadcast(std::uint32_t x) { return {Vector{} + x, Vector{} + x}; }
  static WordLanes load(const std::uint32_t* p) {
    Vector words;
    std::memcpy(&words, p, sizeof(words));
    return {words, words >> 32};
  }
  void store(std::uint32_t* p) const {
    const Vector words = (even & 0xFFFFFFFFu) | (odd << 32);
    std::memcpy(p, &words, sizeof(words));
  }
  WordLanes high() const { return {even >> 32, odd >> 32}; }
};
inline WordLanes operator^(WordLanes a, WordLanes b) { return {a.even ^ b.even, a.odd ^ b.odd}; }

inline WordLanes::Vector multiply_low_halves(WordLanes::Vector a, WordLanes::Vector b) {
#if defined(__AVX512F__)
  // The masked form: of the plain one g++ 12 warns that it reads what is not initialised.
  return reinterpret_cast<WordLanes::Vector>(
      _mm512_maskz_mul_epu32(0xFF, reinterpret_cast<__m512i>(a), reinterpret_cast<__m512i>(b)));
#elif defined(__AVX2__) && defined(__FMA__)
  return reinterpret_cast<WordLanes::Vector>(
      _mm256_mul_epu32(reinterpret_cast<__m256i>(a), reinterpret_cast<__m256i>(b)));
#elif defined(__aarch64__)
  // NEON has no product of 64-bit lanes, so the plain form would be scalar.
  return vmull_u32(vmovn_u64(a), vmovn_u64(b));
#else
  return (a & 0xFFFFFFFFu) * (b & 0xFFFFFFFFu);
#endif
}
inline WordLanes operator*(WordLanes a, WordLanes b) {
  return {multiply_low_halves(a.even, b.even), multiply_low_halves(a.odd, b.odd)};
}

}  // namespace prl
