#include "core/numerics/sparse_product.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>

#include "core/numerics/epilogue.hpp"
#include "core/numerics/lanes.hpp"

namespace prl {

#if defined(__AVX2__) && defined(__FMA__) && !defined(__AVX512F__)

namespace {

// A row of C fills eight registers, which are just enough independent chains to keep both multiply-add units busy.
constexpr int kRegisters = 8;
constexpr int kColumns = kRegisters * kLaneCount;
// The number of terms that are taken at once. This many rows of B fit the first-level cache.
constexpr int kBlock = 64;
constexpr int kMostNonzero = 46;  // with more nonzero terms among 64, the dense product is faster

// Bit k says whether a row's term k is not zero.
using Terms = std::uint64_t;

__m256i is_nonzero(const float* values) {
  return _mm256_castps_si256(_mm256_cmp_ps(_mm256_loadu_ps(values), _mm256_setzero_ps(), _CMP_NEQ_UQ));
}

// 32 comparisons are packed to bytes, which one instruction turns into bits. The permutation restores their order.
Terms terms_of_half_row(const float* values) {
  const __m256i first = _mm256_packs_epi32(is_nonzero(values), is_nonzero(values + 8));
  const __m256i second = _mm256_packs_epi32(is_nonzero(values + 16), is_nonzero(values + 24));
  const __m256i order = _mm256_setr_epi32(0, 4, 1, 5, 2, 6, 3, 7);
  const __m256i bytes = _mm256_permutevar8x32_epi32(_mm256_packs_epi16(first, second), order);
  return static_cast<std::uint32_t>(_mm256_movemask_epi8(bytes));
}

Terms terms_of_row(const float* values) { return terms_of_half_row(values) | terms_of_half_row(values + 32) << 32U; }

// Finds the nonzero terms of each row of an A that is stored transposed.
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

// `start` is where the sums begin, or null for zeros. The row lies at `offset` in `c` and in `activations`.
template <Epilogue Kind>
inline void multiply_row(Terms terms, const float* a, std::ptrdiff_t a_stride, const float* b, const float* start,
                         float* c, const float* activations, std::ptrdiff_t offset) {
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
  for (std::size_t j = 0; j < sums.size(); ++j, offset += kLaneCount) {
    apply_epilogue<Kind>(sums[j], activations, offset).store(c + offset);
  }
}

// `p` is passed by value so that the compiler knows that no store changes it.
template <Epilogue Kind>
void multiply_by_rows(const MatrixProduct p) {
  Terms next = terms_of_row(p.a);
  for (int row = 0; row < p.rows; ++row) {
    const float* const a = p.a + row * p.a_row_stride;
    const std::ptrdiff_t offset = row * p.c_stride;
    // Terms are found a row ahead, so that a row's mispredicted end does not wait for the next row's.
    const Terms terms = next;
    if (row + 1 < p.rows) next = terms_of_row(a + p.a_row_stride);
    multiply_row<Kind>(terms, a, 1, p.b, p.adds ? p.c + offset : p.bias, p.c, p.activations, offset);
  }
}

void multiply_by_columns(const MatrixProduct p) {
  std::array<Terms, kBlock> terms;
  for (int first = 0; first < p.depth; first += kBlock) {
    const float* a = p.a + first * p.a_depth_stride;
    const float* const b = p.b + first * p.b_stride;
    terms_of_columns(a, p.a_depth_stride, std::min(kBlock, p.depth - first), terms);
    std::ptrdiff_t offset = 0;
    for (const Terms row_terms : terms) {
      const float* const start = p.adds || first > 0 ? p.c + offset : p.bias;
      multiply_row<Epilogue::kNone>(row_terms, a++, kBlock, b, start, p.c, nullptr, offset);
      offset += p.c_stride;
    }
  }
}

// Judges sparsity from up to four lines of 64 values, since the lines of one batch differ widely.
bool is_sparse(const float* values, std::ptrdiff_t stride, int lines) {
  const int sampled = std::min(lines, 4);
  int nonzero = 0;
  for (int line = 0; line < sampled; ++line) nonzero += std::popcount(terms_of_row(values + line * stride));
  return nonzero <= kMostNonzero * sampled;
}

}  // namespace

bool multiply_sparse(const MatrixProduct& p) {
  const bool by_rows = p.a_depth_stride == 1 && p.depth == kBlock && p.rows > 0;
  const bool by_columns = p.a_row_stride == 1 && p.a_depth_stride == kBlock && p.rows == kBlock && p.depth > 0 &&
                          p.epilogue == Epilogue::kNone;
  if (p.columns != kColumns || p.b_stride != kColumns || !(by_rows || by_columns)) return false;
  if (!is_sparse(p.a, by_rows ? p.a_row_stride : kBlock, by_rows ? p.rows : p.depth)) return false;
  if (by_rows) {
    with_epilogue(p.epilogue, [&]<Epilogue Kind>() { multiply_by_rows<Kind>(p); });
  } else {
    multiply_by_columns(p);
  }
  return true;
}

#else

// With wider registers a row has too few chains, and narrower ones have not been measured.
bool multiply_sparse(const MatrixProduct& /*p*/) { return false; }

#endif

}  // namespace prl
