// A warp's product of tiles on the host: half precision, and who holds what, by entries read off the PTX ISA's figures.
#include "device/networks/warp_tile.hpp"

#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <vector>

#include "core/numerics/random.hpp"
#include "device/platform/half_pair.hpp"
#include "device/platform/host_warp.hpp"
#include "tests/support/catch2.hpp"
#include "tests/support/half_policy.hpp"

namespace {

using prl::FragmentA;
using prl::FragmentB;
using prl::FragmentC;

struct Lane {
  FragmentA a{};
  FragmentB b{};
  FragmentC c{};
};

class Lanes {
 public:
  explicit Lanes(prl::ThreadOrder order = prl::ThreadOrder::kForwards) : warp_(0, lanes_.data(), order) {}

  prl::HostWarp<Lane>& warp() { return warp_; }
  Lane& operator[](std::size_t lane) { return lanes_[lane]; }
  // Element i of a lane's fragment.
  void set_a(std::size_t lane, std::size_t i, float x) { set(lanes_[lane].a, i, x); }
  void set_b(std::size_t lane, std::size_t i, float x) { set(lanes_[lane].b, i, x); }
  void multiply() {
    warp_.multiply([](Lane& own) -> prl::TileOperands { return {own.a, own.b, own.c}; });
  }

 private:
  template <std::size_t kSize>
  static void set(std::array<prl::HalfPair, kSize>& fragment, std::size_t i, float x) {
    fragment[i / 2] |= prl::half_bits(x) << (i % 2 * 16);
  }

  std::array<Lane, 32> lanes_{};
  prl::HostWarp<Lane> warp_;
};

// An entry of a matrix, and the lane and element that the figure of the PTX ISA has there, e.g. T31:{.., a7}.
struct Place {
  std::size_t row, column, lane, element;
};
constexpr std::array kPlacesOfA{Place{0, 0, 0, 0},  Place{0, 1, 0, 1},   Place{0, 7, 3, 1},   Place{1, 2, 5, 0},
                                Place{7, 6, 31, 0}, Place{0, 8, 0, 4},   Place{7, 15, 31, 5}, Place{8, 0, 0, 2},
                                Place{9, 3, 5, 3},  Place{15, 7, 31, 3}, Place{8, 9, 0, 7},   Place{15, 14, 31, 6}};
constexpr std::array kPlacesOfB{Place{0, 0, 0, 0}, Place{1, 0, 0, 1},   Place{7, 3, 15, 1},  Place{2, 1, 5, 0},
                                Place{8, 0, 0, 2}, Place{15, 7, 31, 3}, Place{11, 4, 17, 3}, Place{6, 7, 31, 0}};
constexpr std::array kPlacesOfC{Place{0, 0, 0, 0}, Place{0, 7, 3, 1}, Place{1, 2, 5, 0},   Place{7, 7, 31, 1},
                                Place{8, 0, 0, 2}, Place{9, 3, 5, 3}, Place{15, 6, 31, 2}, Place{12, 5, 18, 3}};

}  // namespace

TEST_CASE("Half precision on the host rounds to nearest, ties to even") {
  // All finite halves, the numbers halfway to the next, and their neighbours.
  for (std::uint32_t bits = 0; bits < 0x7C00U; ++bits) {
    const float x = prl::half_value(bits);
    REQUIRE(prl::half_bits(x) == bits);
    REQUIRE(prl::half_bits(-x) == (bits | 0x8000U));
    REQUIRE(prl::half_value(bits | 0x8000U) == -x);
    if (bits == 0x7BFFU) break;
    const float middle = 0.5F * (x + prl::half_value(bits + 1));
    for (const float y : {std::nextafter(middle, 0.0F), middle, std::nextafter(middle, 1e9F)}) {
      REQUIRE(prl::rounded_to_half(y) == prl::test::nearest_half(y));
    }
  }
  CHECK(prl::half_value(0x3C00U) == 1.0F);
  CHECK(prl::half_value(0x0001U) == 0x1p-24F);
  CHECK(prl::half_value(0x7BFFU) == 65504.0F);
  CHECK(prl::half_bits(prl::clip_to_half(1e9F)) == 0x7BFFU);
  CHECK(prl::half_bits(prl::clip_to_half(-std::numeric_limits<float>::infinity())) == 0xFBFFU);
  CHECK(std::isnan(prl::rounded_to_half(prl::clip_to_half(std::nanf("")))));
  CHECK(prl::half_pair(1.0F, -2.0F) == 0xC0003C00U);
}

TEST_CASE("A tile's operands and sums lie in the lanes that the PTX ISA says") {
  // A product of two single entries is one entry of C, whose row is that of A's and whose column that of B's.
  for (const Place& a : kPlacesOfA) {
    for (std::size_t column = 0; column < 8; ++column) {
      Lanes lanes;
      lanes.set_a(a.lane, a.element, 3.0F);
      // By the figure of B: row 2 t + i % 2, and 8 further down, of lane 4 column + t.
      lanes.set_b(column * 4 + a.column % 8 / 2, a.column / 8 * 2 + a.column % 2, 5.0F);
      lanes.multiply();
      CAPTURE(a.row, a.column, column);
      const std::size_t holder = a.row % 8 * 4 + column / 2, element = a.row / 8 * 2 + column % 2;
      for (std::size_t lane = 0; lane < 32; ++lane) {
        for (std::size_t i = 0; i < 4; ++i) {
          REQUIRE(lanes[lane].c[i] == (lane == holder && i == element ? 15.0F : 0.0F));
        }
      }
    }
  }
  for (const Place& b : kPlacesOfB) {
    Lanes lanes;
    for (std::size_t lane = 0; lane < 32; ++lane) {
      for (std::size_t i = 0; i < 8; ++i) lanes.set_a(lane, i, i / 2 % 2 == 0 && lane < 4 ? 1.0F : 0.0F);
    }
    lanes.set_b(b.lane, b.element, 7.0F);
    // Row 0 of A is ones in all columns, so C's row 0 is B's column sums, in lanes 0 to 3.
    lanes.multiply();
    CAPTURE(b.row, b.column);
    CHECK(lanes[b.column / 2].c[b.column % 2] == 7.0F);
  }
  for (const Place& c : kPlacesOfC) {
    Lanes lanes;
    for (const Place& a : kPlacesOfA) {
      if (a.row == c.row) lanes.set_a(a.lane, a.element, 1.0F);
    }
    for (std::size_t lane = 0; lane < 32; ++lane) {
      for (std::size_t i = 0; i < 4; ++i) lanes.set_b(lane, i, lane / 4 == c.column ? 2.0F : 0.0F);
      lanes[lane].c = {100.0F, 100.0F, 100.0F, 100.0F};
    }
    lanes.multiply();
    int in_row = 0;
    for (const Place& a : kPlacesOfA) in_row += a.row == c.row ? 1 : 0;
    CAPTURE(c.row, c.column);
    CHECK(lanes[c.lane].c[c.element] == 100.0F + 2.0F * static_cast<float>(in_row));
  }
}

TEST_CASE("Rows of four matrices reach the lanes that multiply them") {
  for (const prl::ThreadOrder order : {prl::ThreadOrder::kForwards, prl::ThreadOrder::kBackwards}) {
    // Word w of row r of matrix m is 100 m + 10 r + w.
    std::array<std::array<std::array<prl::HalfPair, 4>, 8>, 4> memory;
    for (std::uint32_t m = 0; m < 4; ++m) {
      for (std::uint32_t r = 0; r < 8; ++r) {
        for (std::uint32_t w = 0; w < 4; ++w) memory[m][r][w] = 100 * m + 10 * r + w;
      }
    }
    Lanes lanes(order);
    lanes.warp().load_matrices(
        [&](std::int32_t lane, Lane&) {
          return memory[static_cast<std::size_t>(lane) / 8][static_cast<std::size_t>(lane) % 8].data();
        },
        [](Lane& own) -> FragmentA& { return own.a; });
    CHECK(lanes[0].a == FragmentA{0, 100, 200, 300});
    CHECK(lanes[1].a == FragmentA{1, 101, 201, 301});
    CHECK(lanes[6].a == FragmentA{12, 112, 212, 312});
    CHECK(lanes[31].a == FragmentA{73, 173, 273, 373});
  }
}
