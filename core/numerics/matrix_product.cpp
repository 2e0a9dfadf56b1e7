#include "core/numerics/matrix_product.hpp"

#include <algorithm>
#include <array>
#include <bit>

#include "core/numerics/lanes.hpp"
#include "core/numerics/sparse_product.hpp"

namespace prl {
namespace {

// Rows of a tile: with as many columns as leave registers for the operands, its sums fill the others.
constexpr int kTileRows = kLaneCount == 4 ? 4 : 6;

// How many registers of columns a tile of so many rows has: enough independent chains to hide the latency of a
// multiply-add, and no more sums than fit the registers beside the operands. For one row, which waits for B to come from
// the second-level cache, half of all registers: B is then read in the order in which it lies there. Powers of two leave
// few columns over; for four rows with AVX2, three registers gain more by loading less for every multiply-add.
constexpr int registers_for(int rows) {
  constexpr int kMostSums = kRegisterCount / 4 * 3;
  if (kLaneCount == 8 && rows == 4) return 3;
  return std::min(kRegisterCount / 2, static_cast<int>(std::bit_floor(static_cast<unsigned>(kMostSums / rows))));
}

constexpr int kPanel = registers_for(kTileRows) * kLaneCount;
// A packed panel takes half of a first-level cache, which has 48 KiB where there is AVX-512 and 32 KiB elsewhere.
constexpr int kPanelDepth = (kLaneCount == 16 ? 6144 : 4096) / kPanel;

// A tile of Rows by Registers * kLaneCount elements of C, starting at (row, column). `tail` counts the used lanes of
// the last register; kLaneCount means all of them. Sums start from C itself where it holds those of earlier terms.
template <int Rows, int Registers, bool Partial>
inline void multiply_tile(const MatrixProduct& p, bool continued, int row, int column, int tail) {
  constexpr int kLast = Registers - 1;
  constexpr bool kOperandsFit = Rows * Registers + Registers < kRegisterCount;
  const auto load = [tail](const float* from, int j) {
    return Partial && j == kLast ? Lanes::load_partial(from + j * kLaneCount, tail)
                                 : Lanes::load(from + j * kLaneCount);
  };
  Lanes sum[Rows][Registers];
#pragma GCC unroll 16
  for (int r = 0; r < Rows; ++r) {
#pragma GCC unroll 16
    for (int j = 0; j < Registers; ++j) {
      if (continued) {
        sum[r][j] = load(p.c + (row + r) * p.c_stride + column, j);
      } else {
        sum[r][j] = p.bias != nullptr ? load(p.bias + column, j) : Lanes::broadcast(0.0F);
      }
    }
  }
  const float* a = p.a + row * p.a_row_stride;
  const float* b = p.b + column;
#pragma GCC unroll 2
  for (int k = 0; k < p.depth; ++k) {
    Lanes factor[Registers];
#pragma GCC unroll 16
    for (int j = 0; j < Registers; ++j) {
      factor[j] = load(b, j);
      if (Rows > 1 && kOperandsFit) keep_in_register(factor[j]);
    }
#pragma GCC unroll 16
    for (int r = 0; r < Rows; ++r) {
      const Lanes x = Lanes::broadcast(a[r * p.a_row_stride]);
#pragma GCC unroll 16
      for (int j = 0; j < Registers; ++j) sum[r][j] = multiply_add(x, factor[j], sum[r][j]);
    }
    a += p.a_depth_stride;
    b += p.b_stride;
  }
  // Read once: for all the compiler knows, a store could change `p`.
  const std::ptrdiff_t c_stride = p.c_stride;
  float* c = p.c + row * c_stride + column;
#pragma GCC unroll 16
  for (int r = 0; r < Rows; ++r, c += c_stride) {
#pragma GCC unroll 16
    for (int j = 0; j < Registers; ++j) {
      if (Partial && j == kLast) {
        sum[r][j].store_partial(c + j * kLaneCount, tail);
      } else {
        sum[r][j].store(c + j * kLaneCount);
      }
    }
  }
}

// All columns of Rows rows from `column` on: so many registers at a time, then the next lower power of two, down to one
// that is partly filled. One register alone would be a chain in which every multiply-add waits for the one before.
template <int Rows, int Registers = registers_for(Rows)>
void multiply_rows(const MatrixProduct& p, bool continued, int row, int column = 0) {
  for (; column + Registers * kLaneCount <= p.columns; column += Registers * kLaneCount) {
    multiply_tile<Rows, Registers, false>(p, continued, row, column, kLaneCount);
  }
  if constexpr (Registers > 1) {
    multiply_rows<Rows, std::bit_floor(Registers - 1U)>(p, continued, row, column);
  } else if (column < p.columns) {
    multiply_tile<Rows, 1, true>(p, continued, row, column, p.columns - column);
  }
}

// Tiles of kTileRows rows, and one of those that are left.
void multiply_all_rows(const MatrixProduct& p, bool continued) {
  using Rows = void (*)(const MatrixProduct&, bool, int, int);
  constexpr std::array<Rows, 6> kRemaining{nullptr,          multiply_rows<1>, multiply_rows<2>,
                                           multiply_rows<3>, multiply_rows<4>, multiply_rows<5>};
  int row = 0;
  for (; row + kTileRows <= p.rows; row += kTileRows) multiply_rows<kTileRows>(p, continued, row);
  if (row < p.rows) kRemaining[static_cast<std::size_t>(p.rows - row)](p, continued, row, 0);
}

void copy_panel(const float* from, std::ptrdiff_t stride, int width, int depth, float* to) {
  for (int k = 0; k < depth; ++k) {
    if (width == kPanel) {
      for (int j = 0; j < kPanel; j += kLaneCount) Lanes::load(from + j).store(to + j);
    } else {
      std::copy_n(from, width, to);
    }
    from += stride;
    to += kPanel;
  }
}

// Panels of columns, each copied to where its rows lie together: rows that are a power of two apart share so few places
// in a first-level cache that a panel would be read from the next one again for every tile.
// A is taken in blocks that stay in the second-level cache while the panels pass.
void multiply_packed(const MatrixProduct& p) {
  constexpr int kBlockFloats = 1 << 16;
  alignas(64) std::array<float, static_cast<std::size_t>(kPanel) * kPanelDepth> panel;
  const int blocks = (p.rows - 1) / (kBlockFloats / std::min(p.depth, kPanelDepth) + 2 * kTileRows) + 1;
  const int block_rows = ((p.rows - 1) / blocks / kTileRows + 1) * kTileRows;
  for (int row = 0; row < p.rows; row += block_rows) {
    for (int k = 0; k < p.depth; k += kPanelDepth) {
      MatrixProduct part = p;
      part.rows = std::min(block_rows, p.rows - row);
      part.depth = std::min(kPanelDepth, p.depth - k);
      part.a = p.a + row * p.a_row_stride + k * p.a_depth_stride;
      part.b = panel.data();
      part.b_stride = kPanel;
      for (int column = 0; column < p.columns; column += kPanel) {
        part.columns = std::min(kPanel, p.columns - column);
        part.bias = p.bias != nullptr ? p.bias + column : nullptr;
        part.c = p.c + row * p.c_stride + column;
        copy_panel(p.b + k * p.b_stride + column, p.b_stride, part.columns, part.depth, panel.data());
        multiply_all_rows(part, k > 0 || p.adds);
      }
    }
  }
}

// For few rows and a B that no near cache holds: B is read once, in the order in which it lies in memory.
void multiply_streamed(const MatrixProduct& p) {
  constexpr int kDepthAtOnce = 8;
  MatrixProduct part = p;
  for (int k = 0; k < p.depth; k += kDepthAtOnce) {
    part.depth = std::min(kDepthAtOnce, p.depth - k);
    part.a = p.a + k * p.a_depth_stride;
    part.b = p.b + k * p.b_stride;
    multiply_all_rows(part, k > 0 || p.adds);
  }
}

}  // namespace

void multiply(const MatrixProduct& product) {
  constexpr int kFewRows = 3 * kTileRows;  // for which copying would not pay
  constexpr std::ptrdiff_t kCachedFloats = 1 << 18;
  constexpr std::ptrdiff_t kNearFloats = 1 << 12;  // of a B that stays in the first-level cache as it lies
  if (multiply_sparse(product)) return;
  if (product.rows < kFewRows && product.depth * product.b_stride > kCachedFloats &&
      product.columns > kLaneCount * 16) {
    multiply_streamed(product);
  } else if (product.rows < kFewRows || product.depth * product.b_stride <= kNearFloats) {
    multiply_all_rows(product, product.adds);
  } else {
    multiply_packed(product);
  }
}

}  // namespace prl
