// A head of a network of 64 units, for one of the 64 rows that lie in a block's shared memory: a thread's own. Sums and
// their order are core/numerics/partial_sums.hpp's, so outputs have the bits of the processor's policy.
#pragma once

#include <array>
#include <cstddef>

#include "core/numerics/float_math.hpp"
#include "core/numerics/host_device.hpp"
#include "core/numerics/loop_hints.hpp"
#include "core/numerics/partial_sums.hpp"
#include "core/policies/network_layout.hpp"
#include "device/networks/dense_tile.hpp"
#include "device/rollouts/rollout_network.hpp"

namespace prl {

// `parameters`: the flat buffer. `hidden`: the row's activations, a unit every kUnitFloats floats.
template <std::size_t kOutputs>
PRL_HOST_DEVICE PRL_DEVICE_INLINE void apply_head(const DenseLayer& head, const float* parameters, const float* hidden,
                                                  std::array<float, kOutputs>& outputs) {
  static_assert(kRolloutWidth % kPartialSums == 0);
  std::array<PartialSums, kOutputs> sums{};
  const float* weights = parameters + head.weight_offset;
  PRL_DEVICE_ROLLED
  for (std::size_t k = 0; k < static_cast<std::size_t>(kRolloutWidth); k += kPartialSums) {
    PRL_DEVICE_UNROLL
    for (std::size_t i = 0; i < kPartialSums; ++i) {
      const float x = hidden[(k + i) * kUnitFloats];
      PRL_DEVICE_UNROLL
      for (std::size_t j = 0; j < kOutputs; ++j) {
        sums[j][i] = multiply_add(x, weights[(k + i) * kOutputs + j], sums[j][i]);
      }
    }
  }
  PRL_DEVICE_UNROLL
  for (std::size_t j = 0; j < kOutputs; ++j) outputs[j] = parameters[head.bias_offset + j] + add_in_halves(sums[j]);
}

}  // namespace prl
