#include "core/numerics/transpose.hpp"

#include <array>
#include <cstddef>
#include <cstring>

#include "core/numerics/shuffle.hpp"

namespace prl {
namespace {

constexpr int kBlock = 8;
typedef float Quad __attribute__((vector_size(4 * sizeof(float))));
typedef float Pair __attribute__((vector_size(8 * sizeof(float))));  // of quads

Quad load_quad(const float* p) {
  Quad quad;
  std::memcpy(&quad, p, sizeof quad);
  return quad;
}

// Four rows of four become four columns, in registers: interleave pairs of rows, then pairs of pairs. Four further rows
// lie beside them and go the same way.
void transpose_half(const float* source, std::ptrdiff_t source_stride, float* target, std::ptrdiff_t target_stride) {
  std::array<Pair, 4> row;
  for (int i = 0; i < 4; ++i) {
    const float* from = source + i * source_stride;
    row[static_cast<std::size_t>(i)] =
        PRL_SHUFFLE(load_quad(from), load_quad(from + 4 * source_stride), 0, 1, 2, 3, 4, 5, 6, 7);
  }
  const auto store = [&](int column, const Pair& pair) {
    std::memcpy(target + column * target_stride, &pair, sizeof pair);
  };
  const Pair low01 = PRL_SHUFFLE(row[0], row[1], 0, 8, 1, 9, 4, 12, 5, 13);
  const Pair low23 = PRL_SHUFFLE(row[2], row[3], 0, 8, 1, 9, 4, 12, 5, 13);
  const Pair high01 = PRL_SHUFFLE(row[0], row[1], 2, 10, 3, 11, 6, 14, 7, 15);
  const Pair high23 = PRL_SHUFFLE(row[2], row[3], 2, 10, 3, 11, 6, 14, 7, 15);
  store(0, PRL_SHUFFLE(low01, low23, 0, 1, 8, 9, 4, 5, 12, 13));
  store(1, PRL_SHUFFLE(low01, low23, 2, 3, 10, 11, 6, 7, 14, 15));
  store(2, PRL_SHUFFLE(high01, high23, 0, 1, 8, 9, 4, 5, 12, 13));
  store(3, PRL_SHUFFLE(high01, high23, 2, 3, 10, 11, 6, 7, 14, 15));
}

// Of so few columns that blocks would be empty. The compiler knows their number, and so how to take them apart.
template <int kColumns>
void transpose_few(const float* source, int rows, float* __restrict target) {
  for (int c = 0; c < kColumns; ++c) {
    for (int r = 0; r < rows; ++r) target[c * rows + r] = source[r * kColumns + c];
  }
}

}  // namespace

void transpose(const float* source, int rows, int columns, float* target) {
  if (columns == 1) return transpose_few<1>(source, rows, target);
  if (columns == 2) return transpose_few<2>(source, rows, target);
  if (columns == 3) return transpose_few<3>(source, rows, target);
  const int block_rows = rows / kBlock * kBlock;
  const int block_columns = columns / kBlock * kBlock;
  // Down the columns inside: the rows written stay in the cache, those read are taken up by the prefetcher.
  for (int c = 0; c < block_columns; c += kBlock) {
    for (int r = 0; r < block_rows; r += kBlock) {
      const float* from = source + static_cast<std::ptrdiff_t>(r) * columns + c;
      float* to = target + static_cast<std::ptrdiff_t>(c) * rows + r;
      transpose_half(from, columns, to, rows);
      transpose_half(from + 4, columns, to + static_cast<std::ptrdiff_t>(4) * rows, rows);
    }
  }
  for (int r = 0; r < rows; ++r) {
    for (int c = r < block_rows ? block_columns : 0; c < columns; ++c) {
      target[static_cast<std::ptrdiff_t>(c) * rows + r] = source[static_cast<std::ptrdiff_t>(r) * columns + c];
    }
  }
}

}  // namespace prl
