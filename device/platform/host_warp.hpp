// A warp on the host: what its 32 threads do each for itself, one after the other, and the two instructions that they
// do together, which read and write the fragments of all lanes by the tables of the PTX ISA.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "device/networks/warp_tile.hpp"
#include "device/platform/device_limits.hpp"
#include "device/platform/thread_index.hpp"

namespace prl {

// Of `Own`s that lie one after the other, lane by lane.
template <typename Own>
class HostWarp {
 public:
  HostWarp(std::int32_t number, Own* lanes, ThreadOrder order) : number_(number), lanes_(lanes), order_(order) {}

  // Which one of its block.
  std::int32_t number() const { return number_; }

  // work(lane, Own&) by every lane; no lane may need another's.
  template <typename Work>
  void each(const Work& work) {
    for (std::int32_t n = 0; n < kWarpLanes; ++n) {
      const std::int32_t lane = in_order(order_, n, kWarpLanes);
      work(lane, lanes_[lane]);
    }
  }

  // ldmatrix.x4: four matrices of 8 x 8 halves from shared memory. row(lane, Own&) is where the row lane % 8 of matrix
  // lane / 8 begins, on a multiple of 16 bytes; of row r of each matrix, lane 4 r + t gets the pair t:
  // into(Own&)[matrix]. PTX ISA, section "ldmatrix".
  template <typename Row, typename Into>
  void load_matrices(const Row& row, const Into& into) {
    std::array<const HalfPair*, kWarpLanes> rows;
    each([&](std::int32_t lane, Own& own) { rows[static_cast<std::size_t>(lane)] = row(lane, own); });
    for (const HalfPair* start : rows) require_quad_alignment(start);
    each([&](std::int32_t lane, Own& own) {
      for (std::size_t matrix = 0; matrix < 4; ++matrix) {
        into(own)[matrix] = rows[matrix * 8 + static_cast<std::size_t>(lane / 4)][lane % 4];
      }
    });
  }

  // mma.sync.m16n8k16 on operands(Own&), which are TileOperands. PTX ISA: element i of A lies in row group for i < 2
  // and 4 <= i < 6, else group + 8, in column 2 t + i % 2, plus 8 from i = 4 on; of B in row 2 t + i % 2, plus 8 from i = 2
  // on, column group; of C in row group, plus 8 from i = 2 on, column 2 t + i % 2. Elements 2 j and 2 j + 1 are halves
  // of register j.
  template <typename Operands>
  void multiply(const Operands& operands) {
    std::array<std::array<float, kWarpTileDepth>, kWarpTileRows> a;
    std::array<std::array<float, kWarpTileColumns>, kWarpTileDepth> b;
    std::array<std::array<float, kWarpTileColumns>, kWarpTileRows> c;
    each([&](std::int32_t lane, Own& own) {
      const TileOperands given = operands(own);
      const std::size_t group = static_cast<std::size_t>(lane) / 4, t = static_cast<std::size_t>(lane) % 4;
      for (std::size_t i = 0; i < 8; ++i) {
        const std::size_t row = i < 2 || (4 <= i && i < 6) ? group : group + 8;
        a[row][2 * t + i % 2 + (i < 4 ? 0 : 8)] = half_value(given.a[i / 2] >> (i % 2 * 16) & 0xFFFFU);
      }
      for (std::size_t i = 0; i < 4; ++i) {
        b[2 * t + i % 2 + (i < 2 ? 0 : 8)][group] = half_value(given.b[i / 2] >> (i % 2 * 16) & 0xFFFFU);
        c[i < 2 ? group : group + 8][2 * t + i % 2] = given.c[i];
      }
    });
    for (std::size_t row = 0; row < a.size(); ++row) {
      for (std::size_t k = 0; k < b.size(); ++k) {
        for (std::size_t column = 0; column < c[row].size(); ++column) c[row][column] += a[row][k] * b[k][column];
      }
    }
    each([&](std::int32_t lane, Own& own) {
      const TileOperands given = operands(own);
      const std::size_t group = static_cast<std::size_t>(lane) / 4, t = static_cast<std::size_t>(lane) % 4;
      for (std::size_t i = 0; i < 4; ++i) given.c[i] = c[i < 2 ? group : group + 8][2 * t + i % 2];
    });
  }

 private:
  std::int32_t number_;
  Own* lanes_;
  ThreadOrder order_;
};

}  // namespace prl
