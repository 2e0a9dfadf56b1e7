// Dense matrix product for the small networks of this suite:
//
//   C[r][j] = bias[j] + sum over k of A[r][k] B[k][j],   k ascending, one fused multiply-add a term.
//
// Every element is one chain of multiply-adds in the order of k, in one lane. Its bits depend neither on the other rows
// of the batch nor on the width of the registers, which a library's product does not promise. Rows and columns are
// tiled so that the sums stay in registers; tails are computed like full tiles.
#pragma once

#include <cstddef>
#include <cstdint>

namespace prl {

// What becomes of a finished sum s before it is stored, which saves a pass over C. h is its element of `activations`.
enum class Epilogue {
  kNone,
  kRelu,            // s if s > 0, else 0
  kReluDerivative,  // s if h > 0, else 0
  kTanhDerivative,  // s (1 - h h)
};

// Operands in floats; strides count floats. A may be transposed by swapping its strides. B and C are row-major.
struct MatrixProduct {
  int rows = 0;
  int columns = 0;
  int depth = 0;
  const float* a = nullptr;
  std::ptrdiff_t a_row_stride = 0;
  std::ptrdiff_t a_depth_stride = 1;
  const float* b = nullptr;
  std::ptrdiff_t b_stride = 0;
  const float* bias = nullptr;  // `columns` values, or null for zero.
  float* c = nullptr;
  std::ptrdiff_t c_stride = 0;
  // Whether the chains go on from C and not from the bias. A product in parts of the depth then has the bits of the whole.
  bool adds = false;
  Epilogue epilogue = Epilogue::kNone;
  const float* activations = nullptr;  // laid out like C
};

// The multiply-adds of the calling thread's products. A benchmark's limit leaves out those that were skipped for a zero.
struct TermCounts {
  std::int64_t computed = 0;
  std::int64_t skipped = 0;
};
inline constinit thread_local TermCounts terms_of_thread;

// Computes C. Operands must not overlap C; no alignment is needed. Does not allocate.
void multiply(const MatrixProduct& product);

// A product that finds A[r][k] at a[row_offsets[r] + depth_offsets[k]], and ignores A's strides. A convolution thus reads
// its overlapping patches where they lie. Source: Dukhan, "The indirect convolution algorithm" (2019).
struct IndirectProduct : MatrixProduct {
  const int* row_offsets = nullptr;
  const int* depth_offsets = nullptr;
};

void multiply_indirect(const IndirectProduct& product);

// C = A B, of [rows][depth] and [depth][columns], all row-major.
inline void multiply_whole(int rows, int depth, int columns, const float* a, const float* b, float* c) {
  multiply({.rows = rows,
            .columns = columns,
            .depth = depth,
            .a = a,
            .a_row_stride = depth,
            .a_depth_stride = 1,
            .b = b,
            .b_stride = columns,
            .bias = nullptr,
            .c = c,
            .c_stride = columns});
}

}  // namespace prl
