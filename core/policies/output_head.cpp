#include "core/policies/output_head.hpp"

#include <array>
#include <cstddef>
#include <utility>

#include "core/numerics/lanes.hpp"
#include "core/numerics/partial_sums.hpp"
#include "core/numerics/shuffle.hpp"
#include "core/numerics/transpose.hpp"

namespace prl {
namespace {

constexpr int kRegisters = kPartialSums / kLaneCount;  // of one row's partial sums
constexpr int kTileRows = 4;                           // whose chains hide each other's latency

template <int kDistance, int... kLane>
void add_lanes_apart(Lanes& x, std::integer_sequence<int, kLane...>) {
  x.value += PRL_SHUFFLE(x.value, x.value, (kLane + kDistance) % kLaneCount...);
}

using Quad [[gnu::vector_size(4 * sizeof(float))]] = float;

// The steps of add_in_halves() that leave four sums.
template <int kHalf = kLaneCount / 2>
Quad add_to_quad(Lanes x) {
  if constexpr (kHalf > 4) {
    add_lanes_apart<kHalf>(x, std::make_integer_sequence<int, kLaneCount>());
    return add_to_quad<kHalf / 2>(x);
  } else if constexpr (kHalf == 4) {
    return PRL_SHUFFLE(x.value, x.value, 0, 1, 2, 3) +
           PRL_SHUFFLE(x.value, x.value, kHalf, kHalf + 1, kHalf + 2, kHalf + 3);
  } else {
    return PRL_SHUFFLE(x.value, x.value, 0, 1, 2, 3);
  }
}

// Its last two steps, for four rows at once.
Quad add_quads(Quad a, Quad b, Quad c, Quad d) {
  const Quad ab = PRL_SHUFFLE(a, b, 0, 1, 4, 5) + PRL_SHUFFLE(a, b, 2, 3, 6, 7);
  const Quad cd = PRL_SHUFFLE(c, d, 0, 1, 4, 5) + PRL_SHUFFLE(c, d, 2, 3, 6, 7);
  return PRL_SHUFFLE(ab, cd, 0, 2, 4, 6) + PRL_SHUFFLE(ab, cd, 1, 3, 5, 7);
}

Quad add_registers(std::array<Lanes, kRegisters> sums) {
  for (std::size_t half = kRegisters / 2; half > 0; half /= 2) {
    for (std::size_t i = 0; i < half; ++i) sums[i].value += sums[i + half].value;
  }
  return add_to_quad(sums[0]);
}

// sums += x w for kPartialSums inputs, or for the `count` that are left.
template <int kRows, bool kPartial>
void add_products(const float* x, std::ptrdiff_t stride, const float* w, int count,
                  std::array<std::array<Lanes, kRegisters>, kRows>& sums) {
  const auto load = [count](const float* from, int i) {
    if (!kPartial) return Lanes::load(from + i * kLaneCount);
    return Lanes::load_partial(from + i * kLaneCount, clip(count - i * kLaneCount, 0, kLaneCount));
  };
#pragma GCC unroll 4
  for (int i = 0; i < kRegisters; ++i) {
    const Lanes factor = load(w, i);
#pragma GCC unroll 4
    for (int r = 0; r < kRows; ++r) {
      Lanes& sum = sums[static_cast<std::size_t>(r)][static_cast<std::size_t>(i)];
      sum = multiply_add(load(x + r * stride, i), factor, sum);
    }
  }
}

// One output of kRows rows.
template <int kRows>
void apply_output(const float* x, int inputs, const float* w, float bias, float* y, int outputs) {
  std::array<std::array<Lanes, kRegisters>, kRows> sums;
#pragma GCC unroll 4
  for (auto& row : sums) row = {};
  int k = 0;
  for (; k + kPartialSums <= inputs; k += kPartialSums) {
    add_products<kRows, false>(x + k, inputs, w + k, kPartialSums, sums);
  }
  if (k < inputs) add_products<kRows, true>(x + k, inputs, w + k, inputs - k, sums);
  std::array<Quad, kTileRows> quads{};
#pragma GCC unroll 4
  for (std::size_t r = 0; r < kRows; ++r) quads[r] = add_registers(sums[r]);
  const Quad results = bias + add_quads(quads[0], quads[1], quads[2], quads[3]);
  for (int r = 0; r < kRows; ++r) y[r * outputs] = results[r];
}

}  // namespace

const float* weights_by_output(const DenseLayer& head, const float* parameters, float* room) {
  if (head.outputs == 1) return parameters + head.weight_offset;
  transpose(parameters + head.weight_offset, head.inputs, head.outputs, room);
  return room;
}

void apply_head(const DenseLayer& head, const float* parameters, const float* weights, const float* inputs, int rows,
                float* outputs) {
  for (int j = 0; j < head.outputs; ++j) {
    const float* w = weights + static_cast<std::ptrdiff_t>(j) * head.inputs;
    const float bias = parameters[head.bias_offset + static_cast<std::size_t>(j)];
    const auto apply = [&]<int kRows>(int row) {
      apply_output<kRows>(inputs + static_cast<std::ptrdiff_t>(row) * head.inputs, head.inputs, w, bias,
                          outputs + static_cast<std::ptrdiff_t>(row) * head.outputs + j, head.outputs);
    };
    int row = 0;
    for (; row + kTileRows <= rows; row += kTileRows) apply.template operator()<kTileRows>(row);
    for (; row < rows; ++row) apply.template operator()<1>(row);
  }
}

}  // namespace prl
