// The rollouts' kernels, as the bodies that a place launches (device/platform/host_place.hpp).
#pragma once

#include <cstdint>

#include "device/networks/wide_weights.hpp"
#include "device/rollouts/policy_rollout.hpp"

namespace prl {

template <Environment E>
struct FirstEpisodes {
  EnvironmentArrays<E> environments;
  std::uint64_t step = 0;

  PRL_HOST_DEVICE void operator()(const ThreadIndex& index) const { begin_episode(index, environments, step); }
};

struct WeightPacking {
  RolloutNetwork network;
  const float* parameters = nullptr;
  HalfPair* packed = nullptr;

  PRL_HOST_DEVICE void operator()(const ThreadIndex& index) const {
    pack_wide_weights(index, network, parameters, packed);
  }
};

template <Environment E, typename Forward>
struct WholeSegment {
  using Own = typename PolicyRollout<E, Forward>::Own;
  static constexpr std::int32_t kThreads = Forward::kThreads;
  static constexpr std::int32_t kBlocksAtOnce = Forward::kBlocksAtOnce;

  PolicyRollout<E, Forward> rollout;

  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void run(Block& block) const {
    rollout.collect(block);
  }
};

}  // namespace prl
