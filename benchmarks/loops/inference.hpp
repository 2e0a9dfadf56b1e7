// The policy head and the value of a batch of random observations, by a preset's network for Pendulum-v1.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "benchmarks/micro/support/preset_network.hpp"
#include "core/numerics/random.hpp"
#include "core/policies/policy_kernel.hpp"

namespace prl {

struct InferenceLoop {
  static constexpr std::uint64_t kSeed = 1;

  InferenceLoop(std::string_view preset, int row_count)
      : network(make_preset_network(preset, "Pendulum-v1", kSeed)),
        kernel(network.layout, row_count),
        rows(row_count),
        observations(static_cast<std::size_t>(rows) * network.layout.spec.observation_size),
        heads(static_cast<std::size_t>(rows) * network.layout.spec.head_size),
        values(static_cast<std::size_t>(rows)) {
    Rng rng(kSeed, RandomPurpose::kReset, 0, 0);
    for (float& x : observations.span()) x = rng.uniform(-1.0F, 1.0F);
  }

  void once() { kernel.forward(network.parameters.data(), observations.data(), rows, heads.data(), values.data()); }

  PresetNetwork network;
  PolicyKernel kernel;
  int rows;
  AlignedBuffer<float> observations;
  AlignedBuffer<float> heads;
  AlignedBuffer<float> values;
};

}  // namespace prl
