#include "core/policies/output_head.hpp"

#include <array>
#include <cstddef>
#include <utility>

#include "core/numerics/lanes.hpp"
#include "core/numerics/partial_sums.hpp"
#include "core/numerics/transpose.hpp"

namespace prl {
namespace {

constexpr int kRegisters = kPartialSums / kLaneCount;  // of one row's partial sums
constexpr int kTileRows = 4;                           // whose chains hide each other's latency

template <int kDistance, int... kLane>
void add_lanes_apart(Lanes& x, std::integer_sequence<int, kLane...>) {
  x.value += __builtin_shufflevector(x.value, x.value, (kLane + kDistance) % kLaneCount...);
}

// add_in_halves() of the lanes.
template <int kHalf = kLaneCount / 2>
float add_lanes(Lanes x) {
  add_lanes_apart<kHalf>(x, std::make_integer_sequence<int, kLaneCount>());
  if constexpr (kHalf > 1) {
    return add_lanes<kHalf / 2>(x);
  } else {
    return x.value[0];
  }
}

float add_registers(std::array<Lanes, kRegisters> sums) {
  for (std::size_t half = kRegisters / 2; half > 0; half /= 2) {
    for (std::size_t i = 0; i < half; ++i) sums[i].value += sums[i + half].value;
  }
  return add_lanes(sums[0]);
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
  for (auto& row : sums) row.fill(Lanes::broadcast(0.0F));
  int k = 0;
  for (; k + kPartialSums <= inputs; k += kPartialSums) {
    add_products<kRows, false>(x + k, inputs, w + k, kPartialSums, sums);
  }
  if (k < inputs) add_products<kRows, true>(x + k, inputs, w + k, inputs - k, sums);
  for (int r = 0; r < kRows; ++r) y[r * outputs] = bias + add_registers(sums[static_cast<std::size_t>(r)]);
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
