// What the 32 threads of a warp hold of a tensor core's product of tiles,
//
//   C[16][8] += A[16][16] B[16][8],   A and B in half precision, C and the sums in single,
//
// the instruction mma.sync.m16n8k16 (PTX ISA, section "Matrix fragments for mma.m16n8k16 with floating point type").
// Each operand is spread over the warp in fragments; with g = lane / 4 and t = lane % 4 a lane has
//
//   A:  rows g and g + 8, columns 2t, 2t + 1, 2t + 8, 2t + 9     B:  the same four as rows, column g
//   C:  rows g and g + 8, columns 2t, 2t + 1
//
// device/platform/host_warp.hpp does what the instructions do with fragments, lane by lane, so that a kernel which puts an
// element into the wrong lane or register is wrong on the host, too; device/platform/cuda_warp.cuh has the instructions.
//
// Sums: on the host products are added to C one after the other, k ascending, each sum rounded to nearest. Products are
// exact in either place. NVIDIA does not say in which order a tensor core adds, nor how it rounds within a tile, so
// results on a device differ by some units in the last place of single precision.
#pragma once

#include <array>
#include <cstdint>

#include "device/platform/half_pair.hpp"

namespace prl {

inline constexpr std::int32_t kWarpLanes = 32;
inline constexpr std::int32_t kWarpTileRows = 16;
inline constexpr std::int32_t kWarpTileColumns = 8;
inline constexpr std::int32_t kWarpTileDepth = 16;

using FragmentA =
    std::array<HalfPair, 4>;  // (g, 2t), (g + 8, 2t), (g, 2t + 8), (g + 8, 2t + 8), each with its neighbour
using FragmentB = std::array<HalfPair, 2>;  // (2t, g), (2t + 8, g), each with the one below
using FragmentC = std::array<float, 4>;     // (g, 2t), (g, 2t + 1), (g + 8, 2t), (g + 8, 2t + 1)

// What a lane gives to a product.
struct TileOperands {
  const FragmentA& a;
  const FragmentB& b;
  FragmentC& c;
};

}  // namespace prl
