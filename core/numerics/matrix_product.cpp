#include "core/numerics/matrix_product.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <type_traits>

#include "core/numerics/epilogue.hpp"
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

// The paths that ask for this were measured only there.
constexpr bool kHasAvx512 = kLaneCount == 16;

constexpr int kPanel = registers_for(kTileRows) * kLaneCount;
// A packed panel takes half of a first-level cache, which has 48 KiB where there is AVX-512 and 32 KiB elsewhere.
constexpr int kPanelDepth = (kLaneCount == 16 ? 6144 : 4096) / kPanel;
constexpr std::ptrdiff_t kNearFloats = 1 << 12;  // of a B that stays in the first-level cache as it lies

// The next two classes walk along the depth of a tile's rows of A.
class StridedRows {
 public:
  StridedRows(const MatrixProduct& p, int row)
      : a_(p.a + row * p.a_row_stride), row_stride_(p.a_row_stride), depth_stride_(p.a_depth_stride) {}

  float operator[](int row) const { return a_[row * row_stride_]; }
  void advance() { a_ += depth_stride_; }

 private:
  const float* a_;
  std::ptrdiff_t row_stride_;
  std::ptrdiff_t depth_stride_;
};

template <int Rows>
class IndirectRows {
 public:
  IndirectRows(const IndirectProduct& p, int row) : depth_offset_(p.depth_offsets) {
    for (int r = 0; r < Rows; ++r) rows_[r] = p.a + p.row_offsets[row + r];
  }

  float operator[](int row) const { return rows_[row][*depth_offset_]; }
  void advance() { ++depth_offset_; }

 private:
  const float* rows_[Rows];
  const int* depth_offset_;
};

// A tile of Rows by Registers * kLaneCount elements of C, starting at (row, column). `tail` counts the used lanes of
// the last register; kLaneCount means all of them. Sums start from C itself where it holds those of earlier terms.
// A tile that packs also stores the values of B in `panel`.
template <int Rows, int Registers, bool Partial, bool Packs = false, typename Product>
inline void multiply_tile(const Product& p, bool continued, int row, int column, int tail, float* panel = nullptr) {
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
  std::conditional_t<std::is_same_v<Product, IndirectProduct>, IndirectRows<Rows>, StridedRows> a(p, row);
  const float* b = p.b + column;
  // The rows of a wide B lie too far apart for the hardware to prefetch the next panel.
  const bool prefetches = Packs && p.b_stride > 4 * kPanel;
#pragma GCC unroll 2
  for (int k = 0; k < p.depth; ++k) {
    // One operand's values are held in registers while the other's pass: those of B if they fit, else those of A.
    if constexpr (Rows > 1 && kOperandsFit) {
      Lanes factor[Registers];
#pragma GCC unroll 16
      for (int j = 0; j < Registers; ++j) {
        factor[j] = load(b, j);
        keep_in_register(factor[j]);
        if constexpr (Packs) {
          factor[j].store(panel + k * kPanel + j * kLaneCount);
          if (prefetches) __builtin_prefetch(b + kPanel + j * kLaneCount, 0, 2);
        }
      }
#pragma GCC unroll 16
      for (int r = 0; r < Rows; ++r) {
        const Lanes x = Lanes::broadcast(a[r]);
#pragma GCC unroll 16
        for (int j = 0; j < Registers; ++j) sum[r][j] = multiply_add(x, factor[j], sum[r][j]);
      }
    } else {
      Lanes x[Rows];
#pragma GCC unroll 16
      for (int r = 0; r < Rows; ++r) x[r] = Lanes::broadcast(a[r]);
#pragma GCC unroll 16
      for (int j = 0; j < Registers; ++j) {
        Lanes factor = load(b, j);
        if (Rows > 1) keep_in_register(factor);
#pragma GCC unroll 16
        for (int r = 0; r < Rows; ++r) sum[r][j] = multiply_add(x[r], factor, sum[r][j]);
      }
    }
    a.advance();
    b += p.b_stride;
  }
  // Read once: for all the compiler knows, a store could change `p`.
  const std::ptrdiff_t c_stride = p.c_stride;
  float* const c = p.c;
  const float* const activations = p.activations;
  with_epilogue(p.epilogue, [&]<Epilogue Kind>() __attribute__((always_inline)) {
#pragma GCC unroll 16
    for (int r = 0; r < Rows; ++r) {
#pragma GCC unroll 16
      for (int j = 0; j < Registers; ++j) {
        const std::ptrdiff_t offset = row * c_stride + column + r * c_stride + j * kLaneCount;
        if (Partial && j == kLast) {
          apply_epilogue<Kind>(sum[r][j], activations, offset, tail).store_partial(c + offset, tail);
        } else {
          apply_epilogue<Kind>(sum[r][j], activations, offset).store(c + offset);
        }
      }
    }
  });
}

// All columns of Rows rows from `column` on: so many registers at a time, then the next lower power of two, down to one
// that is partly filled. One register alone would be a chain in which every multiply-add waits for the one before.
template <int Rows, int Registers = registers_for(Rows), typename Product>
void multiply_rows(const Product& p, bool continued, int row, int column = 0) {
  for (; column + Registers * kLaneCount <= p.columns; column += Registers * kLaneCount) {
    multiply_tile<Rows, Registers, false>(p, continued, row, column, kLaneCount);
  }
  if constexpr (Registers > 1) {
    multiply_rows<Rows, std::bit_floor(Registers - 1U)>(p, continued, row, column);
  } else if (column < p.columns) {
    multiply_tile<Rows, 1, true>(p, continued, row, column, p.columns - column);
  }
}

// Without AVX-512's many registers, g++ spills the tiles' operands if it inlines this into the loops over panels.
#ifdef __AVX512F__
#define PRL_ROWS_INLINING
#else
#define PRL_ROWS_INLINING [[gnu::noinline]]
#endif

// Tiles of kTileRows rows from `row` on, and one of those that are left.
template <typename Product>
PRL_ROWS_INLINING void multiply_all_rows(const Product& p, bool continued, int row = 0) {
  using Rows = void (*)(const Product&, bool, int, int);
  constexpr std::array<Rows, 6> kRemaining{nullptr,          multiply_rows<1>, multiply_rows<2>,
                                           multiply_rows<3>, multiply_rows<4>, multiply_rows<5>};
  // With AVX2, a tile of 3 rows by 4 registers takes one load less than 6 by 2. It reads B twice as often, though.
  const bool wide_tiles = kLaneCount == 8 && p.rows >= kTileRows && p.columns % (4 * kLaneCount) == 0 &&
                          p.depth * p.b_stride <= kNearFloats;
  if constexpr (kHasAvx512 && std::is_same_v<Product, MatrixProduct>) {
    // Two registers of columns leave room for twice the rows, which share each load of B.
    constexpr int kTall = 2 * kTileRows;
    for (; p.columns == 2 * kLaneCount && row + kTall <= p.rows; row += kTall) {
      multiply_tile<kTall, 2, false>(p, continued, row, 0, kLaneCount);
    }
  }
  for (; wide_tiles && row + 3 <= p.rows; row += 3) multiply_rows<3>(p, continued, row);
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

// The first tile of a full panel. Inlined into a caller's large frame, g++ would spill the tile's operands.
template <bool Packs>
[[gnu::noinline]] void multiply_first_tile(const MatrixProduct& p, bool continued, float* panel) {
  multiply_tile<kTileRows, kPanel / kLaneCount, false, Packs>(p, continued, 0, 0, kLaneCount, panel);
}

// Copies B to the panel and points `p` there. Returns how many rows were multiplied on the way, which hides the copy.
int pack_panel(MatrixProduct& p, bool continued, float* panel) {
  const bool multiplies = kHasAvx512 && p.columns == kPanel && p.rows >= kTileRows;
  if (multiplies) {
    multiply_first_tile<true>(p, continued, panel);
  } else {
    copy_panel(p.b, p.b_stride, p.columns, p.depth, panel);
  }
  p.b = panel;
  p.b_stride = kPanel;
  return multiplies ? kTileRows : 0;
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
      part.epilogue = k + part.depth == p.depth ? p.epilogue : Epilogue::kNone;
      for (int column = 0; column < p.columns; column += kPanel) {
        part.columns = std::min(kPanel, p.columns - column);
        part.bias = p.bias != nullptr ? p.bias + column : nullptr;
        part.c = p.c + row * p.c_stride + column;
        part.activations = p.activations != nullptr ? p.activations + row * p.c_stride + column : nullptr;
        part.b = p.b + k * p.b_stride + column;
        part.b_stride = p.b_stride;
        const int finished_rows = pack_panel(part, k > 0 || p.adds, panel.data());
        multiply_all_rows(part, k > 0 || p.adds, finished_rows);
      }
    }
  }
}

// Copies some rows of a transposed A, so that each tile's values lie together in the order in which it reads them.
void pack_tiles(const float* from, std::ptrdiff_t depth_stride, int rows, int depth, int tile_floats, float* to) {
  constexpr int kAhead = 4;
  for (int k = 0; k < depth; ++k) {
    const float* const values = from + k * depth_stride;
    for (int row = 0; row < rows && k + kAhead < depth; row += kLaneCount) {
      __builtin_prefetch(values + kAhead * depth_stride + row);
    }
    for (int tile = 0; tile < rows / kTileRows; ++tile) {
      std::memcpy(to + tile * tile_floats + k * kTileRows, values + tile * kTileRows, kTileRows * sizeof(float));
    }
  }
}

// The weight gradient of a large layer, whose rows and columns are whole tiles and panels. Its A is transposed, so a
// tile would read each term from another page. Its C outgrows the caches, so a tile takes as much of the depth as it can.
void multiply_transposed(const MatrixProduct& p) {
  constexpr int kDepth = 256;
  constexpr int kBlockTiles = 40;
  // The padding keeps the tiles from sharing their places in the cache.
  constexpr int kTileFloats = kTileRows * kDepth + kLaneCount;
  alignas(64) std::array<float, static_cast<std::size_t>(kPanel) * kDepth> panel;
  alignas(64) std::array<float, static_cast<std::size_t>(kBlockTiles) * kTileFloats> block;
  MatrixProduct tile = p;
  tile.rows = kTileRows;
  tile.columns = kPanel;
  tile.a_depth_stride = kTileRows;
  for (int row = 0; row < p.rows; row += kBlockTiles * kTileRows) {
    const int rows = std::min(kBlockTiles * kTileRows, p.rows - row);
    for (int k = 0; k < p.depth; k += kDepth) {
      tile.depth = std::min(kDepth, p.depth - k);
      pack_tiles(p.a + row + k * p.a_depth_stride, p.a_depth_stride, rows, tile.depth, kTileFloats, block.data());
      for (int column = 0; column < p.columns; column += kPanel) {
        tile.b = p.b + k * p.b_stride + column;
        tile.b_stride = p.b_stride;
        for (int index = 0; index < rows / kTileRows; ++index) {
          tile.a = block.data() + index * kTileFloats;
          tile.c = p.c + (row + index * kTileRows) * p.c_stride + column;
          for (int r = 0; r < kTileRows; ++r) {
            for (int j = 0; j < kPanel; j += kLaneCount) __builtin_prefetch(tile.c + r * p.c_stride + j, 1, 2);
          }
          if (index == 0) {
            pack_panel(tile, k > 0 || p.adds, panel.data());
          } else {
            multiply_first_tile<false>(tile, k > 0 || p.adds, nullptr);
          }
        }
      }
    }
  }
}

bool is_large_weight_gradient(const MatrixProduct& p) {
  constexpr std::ptrdiff_t kLargeFloats = 1 << 19;
  const bool is_plain = p.bias == nullptr && p.epilogue == Epilogue::kNone;
  return kHasAvx512 && is_plain && p.a_row_stride == 1 && p.depth > kPanelDepth && p.columns % kPanel == 0 &&
         std::ptrdiff_t{p.rows} * p.columns > kLargeFloats;
}

// B is taken so many rows at a time, so it is read from memory once and in the order in which it lies there.
template <typename Product>
void multiply_streamed(const Product& p, int depth_at_once) {
  Product part = p;
  for (int k = 0; k < p.depth; k += depth_at_once) {
    part.depth = std::min(depth_at_once, p.depth - k);
    if constexpr (std::is_same_v<Product, IndirectProduct>) {
      part.depth_offsets = p.depth_offsets + k;
    } else {
      part.a = p.a + k * p.a_depth_stride;
    }
    part.b = p.b + k * p.b_stride;
    part.epilogue = k + part.depth == p.depth ? p.epilogue : Epilogue::kNone;
    multiply_all_rows(part, k > 0 || p.adds);
  }
}

// With as few terms as a small observation or a head has, setting up a tile would take longer than its sums. Here a
// strip of B and of the bias is loaded once for all rows.
constexpr int kMostShallowDepth = 4;
constexpr int kStripRegisters = kLaneCount == 8 ? 8 : 4;
constexpr int kStrip = kStripRegisters * kLaneCount;

// `p` is a copy, which the compiler knows that no store changes.
template <int Depth, Epilogue Kind>
void multiply_strip(const MatrixProduct p, int column) {
  Lanes bias[kStripRegisters];
  Lanes factor[Depth][kStripRegisters];
  for (int j = 0; j < kStripRegisters; ++j) {
    const int first = column + j * kLaneCount;
    bias[j] = p.bias != nullptr ? Lanes::load(p.bias + first) : Lanes::broadcast(0.0F);
    for (int k = 0; k < Depth; ++k) factor[k][j] = Lanes::load(p.b + k * p.b_stride + first);
  }
  for (int row = 0; row < p.rows; ++row) {
    Lanes x[Depth];
    for (int k = 0; k < Depth; ++k) x[k] = Lanes::broadcast(p.a[row * p.a_row_stride + k * p.a_depth_stride]);
#pragma GCC unroll 16
    for (int j = 0; j < kStripRegisters; ++j) {
      Lanes sum = bias[j];
      for (int k = 0; k < Depth; ++k) sum = multiply_add(x[k], factor[k][j], sum);
      const std::ptrdiff_t offset = row * p.c_stride + column + j * kLaneCount;
      apply_epilogue<Kind>(sum, p.activations, offset).store(p.c + offset);
    }
  }
}

template <int Depth = kMostShallowDepth>
void multiply_shallow(const MatrixProduct& p) {
  if constexpr (Depth > 1) {
    if (p.depth < Depth) return multiply_shallow<Depth - 1>(p);
  }
  with_epilogue(p.epilogue, [&]<Epilogue Kind>() {
    for (int column = 0; column < p.columns; column += kStrip) multiply_strip<Depth, Kind>(p, column);
  });
}

bool is_shallow(const MatrixProduct& p) {
  return p.depth > 0 && p.depth <= kMostShallowDepth && p.rows >= kTileRows && p.columns % kStrip == 0 && !p.adds;
}

void count_terms(const MatrixProduct& p) { terms_of_thread.computed += std::int64_t{p.rows} * p.columns * p.depth; }

}  // namespace

void multiply(const MatrixProduct& product) {
  constexpr int kFewRows = 3 * kTileRows;  // for which copying would not pay
  constexpr std::ptrdiff_t kCachedFloats = 1 << 18;
  constexpr int kStreamedDepth = 8;  // for few rows and a B that no near cache holds
  constexpr int kNarrow = 64;
  const bool shallow = is_shallow(product);
  if (!shallow && multiply_sparse(product)) return;
  count_terms(product);
  if (shallow) return multiply_shallow(product);
  if (product.rows < kFewRows && product.depth * product.b_stride > kCachedFloats &&
      product.columns > kLaneCount * 16) {
    multiply_streamed(product, kStreamedDepth);
  } else if (product.rows < kFewRows || product.depth * product.b_stride <= kNearFloats) {
    multiply_all_rows(product, product.adds);
  } else if (product.rows <= kNarrow && product.b_stride <= kNarrow) {
    // The gradient of a narrow layer: a part of B stays in the first-level cache without being copied.
    const int parts = (product.depth - 1) / kNarrow + 1;
    multiply_streamed(product, (product.depth - 1) / parts + 1);
  } else if (kHasAvx512 && product.b_stride == kPanel / 2 && product.depth * product.b_stride <= 2 * kNearFloats) {
    // Each half of so narrow a B stays in the first-level cache without being copied.
    multiply_streamed(product, (product.depth + 1) / 2);
  } else if (is_large_weight_gradient(product)) {
    MatrixProduct tiles = product;
    tiles.rows -= product.rows % kTileRows;
    multiply_transposed(tiles);
    multiply_all_rows(product, product.adds, tiles.rows);
  } else {
    multiply_packed(product);
  }
}

void multiply_indirect(const IndirectProduct& product) {
  count_terms(product);
  // The depth is divided into equal parts, whose rows of B stay in the first-level cache without being copied.
  const auto parts = static_cast<int>((product.depth * product.b_stride - 1) / kNearFloats + 1);
  if (parts == 1) return multiply_all_rows(product, product.adds);
  multiply_streamed(product, (product.depth - 1) / parts + 1);
}

}  // namespace prl
