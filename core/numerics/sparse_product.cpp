#include "core/numerics/sparse_product.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>

#include "core/numerics/lanes.hpp"

namespace prl {

#if defined(__AVX2__) && defined(__FMA__) && !defined(__AVX512F__)

namespace {

// A row of C fills eight registers, which are just enough independent chains to keep both multiply-add units busy.
constexpr int kRegisters = 8;
constexpr int kColumns = kRegisters * kLaneCount;
// Rows and terms that are taken at once. So many rows of B fit the first-level cache.
constexpr int kBlock = 64;
constexpr int kMostNonzero = 38;  // of 64 terms; with more, the dense product is faster

// Bit k says whether a row's term k is not zero.
using Terms = std::uint64_t;

__m256 is_nonzero(const float* values) {
  return _mm256_cmp_ps(_mm256_loadu_ps(values), _mm256_setzero_ps(), _CMP_NEQ_UQ);
}

Terms terms_of_row(const float* values) {
  Terms terms = 0;
#pragma GCC unroll 8
  for (int k = 0; k < kBlock; k += kLaneCount)
    terms |= static_cast<Terms>(_mm256_movemask_ps(is_nonzero(values + k))) << static_cast<unsigned>(k);
  return terms;
}

// Of a transposed A, whose rows lie side by side.
void terms_of_columns(const float* values, std::ptrdiff_t stride, int depth, std::array<Terms, kBlock>& terms) {
  constexpr int kHalf = 32;
  terms.fill(0);
  for (int first = 0; first < depth; first += kHalf) {
    std::array<std::uint32_t, kBlock> half{};
    for (int k = std::min(depth, first + kHalf) - 1; k >= first; --k) {
      const float* const column = values + k * stride;
      for (std::size_t r = 0; r < half.size(); ++r) half[r] = 2 * half[r] + (column[r] != 0.0F ? 1U : 0U);
    }
    for (std::size_t r = 0; r < half.size(); ++r)
      terms[r] |= static_cast<Terms>(half[r]) << static_cast<unsigned>(first);
  }
}

// `start` is where the sums begin, or null for zeros.
inline void multiply_row(Terms terms, const float* a, std::ptrdiff_t a_stride, const float* b, const float* start,
                         float* c) {
  std::array<Lanes, kRegisters> sums;
#pragma GCC unroll 8
  for (std::size_t j = 0; j < sums.size(); ++j) {
    sums[j] = start != nullptr ? Lanes::load(start + j * kLaneCount) : Lanes::broadcast(0.0F);
  }
  for (; terms != 0; terms &= terms - 1) {
    const std::ptrdiff_t k = std::countr_zero(terms);
    const Lanes x = Lanes::broadcast(a[k * a_stride]);
    const float* const row = b + k * kColumns;
#pragma GCC unroll 8
    for (std::size_t j = 0; j < sums.size(); ++j) sums[j] = multiply_add(x, Lanes::load(row + j * kLaneCount), sums[j]);
  }
#pragma GCC unroll 8
  for (std::size_t j = 0; j < sums.size(); ++j) sums[j].store(c + j * kLaneCount);
}

}  // namespace

bool multiply_sparse(const MatrixProduct& p) {
  const bool by_rows = p.a_depth_stride == 1 && p.depth == kBlock && p.rows > 0;
  const bool by_columns = p.a_row_stride == 1 && p.rows == kBlock && p.depth > 0;
  if (p.columns != kColumns || p.b_stride != kColumns || !(by_rows || by_columns)) return false;
  if (std::popcount(terms_of_row(p.a)) > kMostNonzero) return false;
  std::array<Terms, kBlock> terms;
  // All of a block's terms are found first, so that a row's mispredicted end does not wait for the next row's.
  for (int first = 0; by_rows && first < p.rows; first += kBlock) {
    const auto rows = static_cast<std::size_t>(std::min(kBlock, p.rows - first));
    const float* a = p.a + first * p.a_row_stride;
    float* c = p.c + first * p.c_stride;
    for (std::size_t r = 0; r < rows; ++r) terms[r] = terms_of_row(a + static_cast<std::ptrdiff_t>(r) * p.a_row_stride);
    for (std::size_t r = 0; r < rows; ++r, a += p.a_row_stride, c += p.c_stride) {
      multiply_row(terms[r], a, 1, p.b, p.adds ? c : p.bias, c);
    }
  }
  for (int first = 0; !by_rows && first < p.depth; first += kBlock) {
    const float* a = p.a + first * p.a_depth_stride;
    float* c = p.c;
    terms_of_columns(a, p.a_depth_stride, std::min(kBlock, p.depth - first), terms);
    for (const Terms own : terms) {
      multiply_row(own, a++, p.a_depth_stride, p.b + first * p.b_stride, p.adds || first > 0 ? c : p.bias, c);
      c += p.c_stride;
    }
  }
  return true;
}

#else

// With wider registers a row has too few chains, and narrower ones have not been measured.
bool multiply_sparse(const MatrixProduct& /*p*/) { return false; }

#endif

}  // namespace prl
