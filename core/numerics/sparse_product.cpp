#include "core/numerics/sparse_product.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>

#ifdef __AVX512F__
#include <cpuid.h>
#endif

#include "core/numerics/epilogue.hpp"
#include "core/numerics/lanes.hpp"
#include "core/numerics/loop_hints.hpp"

namespace prl {

#if defined(__AVX2__) && defined(__FMA__)

namespace {

// A row of C fills eight registers, which are just enough independent chains to keep both multiply-add units busy.
// With AVX-512, a C of fewer than 128 columns fills only four, and gains less.
constexpr int kWide = 8 * kLaneCount;
constexpr int kNarrow = 64;
// The number of terms that are taken at once. This many rows of B fit the first-level cache.
constexpr int kBlock = 64;
// This many rows of A and C stay in the second-level cache while the blocks of B pass.
constexpr int kRowsAtOnce = 4 * kBlock;
constexpr int kFewestRowsToCopy = 18;  // with fewer rows, copying B costs more than the zeros save

// Bit k says whether a row's term k is not zero.
using Terms = std::uint64_t;

#ifdef __AVX512F__

// With more nonzero terms among 64, the dense product is faster.
constexpr int most_nonzero(int columns) { return columns >= kWide ? 42 : 36; }
constexpr int kFewestRowsInPlace = kFewestRowsToCopy;

// Only Zen 5 has been measured. A block of B needs its first-level cache of 48 KiB, and two loads of 64 bytes a cycle.
bool is_zen_5() {
  constexpr unsigned kFamily = 0x1A;
  unsigned signature = 0;
  unsigned unused = 0;
  __get_cpuid(1, &signature, &unused, &unused, &unused);
  const unsigned base_family = signature >> 8U & 0xFU;
  const unsigned extended_family = signature >> 20U & 0xFFU;
  return base_family + extended_family == kFamily;
}

bool processor_gains() {
  static const bool gains = is_zen_5();
  return gains;
}

Terms terms_of_row(const float* values) {
  Terms terms = 0;
  for (unsigned first = 0; first < kBlock; first += kLaneCount) {
    terms |= Terms{_mm512_cmp_ps_mask(_mm512_loadu_ps(values + first), _mm512_setzero_ps(), _CMP_NEQ_UQ)} << first;
  }
  return terms;
}

#else

constexpr int most_nonzero(int /*columns*/) { return 46; }
constexpr int kFewestRowsInPlace = 1;
constexpr bool processor_gains() { return true; }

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

#endif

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
template <int Columns, Epilogue Kind>
[[gnu::always_inline]] inline void multiply_row(Terms terms, const float* a, std::ptrdiff_t a_stride, const float* b,
                                                const float* start, float* c, const float* activations,
                                                std::ptrdiff_t offset) {
  std::array<Lanes, Columns / kLaneCount> sums;
#pragma GCC unroll 8
  for (std::size_t j = 0; j < sums.size(); ++j) {
    sums[j] = start != nullptr ? Lanes::load(start + j * kLaneCount) : Lanes::broadcast(0.0F);
  }
  for (; terms != 0; terms &= terms - 1) {
    const std::ptrdiff_t k = std::countr_zero(terms);
    const Lanes x = Lanes::broadcast(a[k * a_stride]);
    const float* const row = b + k * Columns;
#pragma GCC unroll 8
    for (std::size_t j = 0; j < sums.size(); ++j) sums[j] = multiply_add(x, Lanes::load(row + j * kLaneCount), sums[j]);
  }
#pragma GCC unroll 8
  for (std::size_t j = 0; j < sums.size(); ++j, offset += kLaneCount) {
    apply_epilogue<Kind>(sums[j], activations, offset).store(c + offset);
  }
}

template <int Columns>
using Block = std::array<float, std::size_t{kBlock} * Columns>;

// Lines that are a power of two apart share few sets of the first-level cache, so they are copied next to each other.
template <int Columns>
const float* copy_block(const float* from, std::ptrdiff_t stride, int lines, Block<Columns>& block) {
  float* to = block.data();
  for (int line = 0; line < lines; ++line, from += stride, to += Columns) {
    for (int j = 0; j < Columns; j += kLaneCount) Lanes::load(from + j).store(to + j);
  }
  return block.data();
}

// The next two functions multiply by one block of B, whose rows are contiguous. `p` is passed by value so that the
// compiler knows that no store changes it. They are not inlined, since GCC aligns only a function's hottest loops, and a
// loop over terms that touches three cache lines can take a sixth longer.
// They return the number of nonzero terms.
template <int Columns, Epilogue Kind>
PRL_OUT_OF_LINE int multiply_by_rows(const MatrixProduct p) {
  int nonzero = 0;
  Terms next = terms_of_row(p.a);
  for (int row = 0; row < p.rows; ++row) {
    const float* const a = p.a + row * p.a_row_stride;
    const std::ptrdiff_t offset = row * p.c_stride;
    // Terms are found a row ahead, so that a row's mispredicted end does not wait for the next row's.
    const Terms terms = next;
    if (row + 1 < p.rows) next = terms_of_row(a + p.a_row_stride);
    multiply_row<Columns, Kind>(terms, a, 1, p.b, p.adds ? p.c + offset : p.bias, p.c, p.activations, offset);
    nonzero += std::popcount(terms);
  }
  return nonzero;
}

template <int Columns>
PRL_OUT_OF_LINE int multiply_by_columns(const MatrixProduct p) {
  // A is read less often than B, so a copy pays only if all of its lines fall into the same sets of the cache.
  constexpr std::ptrdiff_t kSameSetsFloats = 1024;
  const bool copies = p.a_depth_stride % kSameSetsFloats == 0;
  const std::ptrdiff_t stride = copies ? kBlock : p.a_depth_stride;
  alignas(64) Block<kBlock> copy;
  std::array<Terms, kBlock> terms;
  int nonzero = 0;
  for (int first = 0; first < p.rows; first += kBlock) {
    const float* a = copies ? copy_block<kBlock>(p.a + first, p.a_depth_stride, p.depth, copy) : p.a + first;
    terms_of_columns(a, stride, p.depth, terms);
    std::ptrdiff_t offset = first * p.c_stride;
    for (const Terms row_terms : terms) {
      const float* const start = p.adds ? p.c + offset : p.bias;
      multiply_row<Columns, Epilogue::kNone>(row_terms, a++, stride, p.b, start, p.c, nullptr, offset);
      offset += p.c_stride;
      nonzero += std::popcount(row_terms);
    }
  }
  return nonzero;
}

struct Range {
  int begin;
  int end;
  int size() const { return end - begin; }
};

// The part of a product that computes some rows and columns of C from some terms. It goes on from the sums of earlier
// terms, and only the last terms are followed by the epilogue.
inline MatrixProduct part_of(const MatrixProduct& p, Range rows, Range columns, Range terms) {
  const std::ptrdiff_t offset = rows.begin * p.c_stride + columns.begin;
  return {.rows = rows.size(),
          .columns = columns.size(),
          .depth = terms.size(),
          .a = p.a + rows.begin * p.a_row_stride + terms.begin * p.a_depth_stride,
          .a_row_stride = p.a_row_stride,
          .a_depth_stride = p.a_depth_stride,
          .b = p.b + terms.begin * p.b_stride + columns.begin,
          .b_stride = p.b_stride,
          .bias = p.bias != nullptr ? p.bias + columns.begin : nullptr,
          .c = p.c + offset,
          .c_stride = p.c_stride,
          .adds = p.adds || terms.begin > 0,
          .epilogue = terms.end == p.depth ? p.epilogue : Epilogue::kNone,
          .activations = p.activations != nullptr ? p.activations + offset : nullptr};
}

bool is_transposed(const MatrixProduct& p) { return p.a_depth_stride != 1; }

template <int Columns>
void multiply_block(MatrixProduct p) {
  alignas(64) Block<Columns> copy;
  // Every multiply-add loads a register of B, and a load that spans two cache lines takes twice as long.
  const bool is_aligned = std::bit_cast<std::uintptr_t>(p.b) % sizeof(Lanes) == 0;
  if (p.b_stride != Columns || (!is_aligned && p.rows >= kFewestRowsToCopy)) {
    p.b = copy_block<Columns>(p.b, p.b_stride, p.depth, copy);
  }
  int nonzero = 0;
  if (is_transposed(p)) {
    nonzero = multiply_by_columns<Columns>(p);
  } else {
    with_epilogue(p.epilogue, [&]<Epilogue Kind>() { nonzero = multiply_by_rows<Columns, Kind>(p); });
  }
  terms_of_thread.computed += std::int64_t{nonzero} * Columns;
  terms_of_thread.skipped += std::int64_t{p.rows * p.depth - nonzero} * Columns;
}

template <int Columns>
void multiply_blocks(const MatrixProduct& p) {
  // The blocks take whole runs of 64 values from A. The edges that are left are products of their own.
  const int columns = p.columns / Columns * Columns;
  const int rows = is_transposed(p) ? p.rows / kBlock * kBlock : p.rows;
  const int depth = is_transposed(p) ? p.depth : p.depth / kBlock * kBlock;
  for (int row = 0; row < rows; row += kRowsAtOnce) {
    const Range block_rows{row, std::min(row + kRowsAtOnce, rows)};
    for (int k = 0; k < depth; k += kBlock) {
      const Range terms{k, std::min(k + kBlock, depth)};
      for (int column = 0; column < columns; column += Columns) {
        multiply_block<Columns>(part_of(p, block_rows, {column, column + Columns}, terms));
      }
    }
  }
  if (depth < p.depth) multiply(part_of(p, {0, rows}, {0, columns}, {depth, p.depth}));
  if (rows < p.rows) multiply(part_of(p, {rows, p.rows}, {0, columns}, {0, p.depth}));
  if (columns < p.columns) multiply(part_of(p, {0, p.rows}, {columns, p.columns}, {0, p.depth}));
}

// Judges sparsity from up to four runs of 64 values, since the rows of one batch and the units of one layer differ
// widely. A has `lines` contiguous lines of `length` values.
bool is_sparse(const float* values, std::ptrdiff_t stride, int lines, int length, int most_per_run) {
  constexpr int kMostSampled = 4;
  const int sampled = std::min(lines, kMostSampled);
  int nonzero = 0;
  for (int line = 0; line < sampled; ++line) {
    const int first = (length - kBlock) * line / kMostSampled;
    nonzero += std::popcount(terms_of_row(values + line * stride + first));
  }
  return nonzero <= most_per_run * sampled;
}

bool is_worth_skipping_zeros(const MatrixProduct& p) {
  if (p.columns < kNarrow || p.rows < (p.b_stride == kNarrow ? kFewestRowsInPlace : kFewestRowsToCopy)) return false;
  if (!processor_gains()) return false;
  const int most = most_nonzero(p.columns);
  if (!is_transposed(p)) return p.depth >= kBlock && is_sparse(p.a, p.a_row_stride, p.rows, p.depth, most);
  if (p.a_row_stride != 1 || p.rows < kBlock || p.depth == 0 || p.epilogue != Epilogue::kNone) return false;
  return is_sparse(p.a, p.a_depth_stride, p.depth, p.rows, most);
}

}  // namespace

bool multiply_sparse(const MatrixProduct& p) {
  if (!is_worth_skipping_zeros(p)) return false;
  if (p.columns >= kWide) {
    multiply_blocks<kWide>(p);
  } else {
    multiply_blocks<kNarrow>(p);
  }
  return true;
}

#else

// Narrower registers have not been measured.
bool multiply_sparse(const MatrixProduct& /*p*/) { return false; }

#endif

}  // namespace prl
