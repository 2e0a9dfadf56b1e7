// The rollouts' kernels, as the bodies that a place launches (device/platform/host_place.hpp).
#pragma once

#include <cstdint>

#include "device/networks/wide_weights.hpp"
#include "device/rollouts/policy_rollout.hpp"
#include "device/rollouts/stepwise_rollout.hpp"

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

// The blocks that a forward pass needs.
template <Environment E, typename Forward>
struct RolloutBlocks {
  using Own = typename PolicyRollout<E, Forward>::Own;
  static constexpr std::int32_t kThreads = Forward::kThreads;
  static constexpr std::int32_t kBlocksAtOnce = Forward::kBlocksAtOnce;
};

template <Environment E, typename Forward>
struct WholeSegment : RolloutBlocks<E, Forward> {
  PolicyRollout<E, Forward> rollout;

  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void run(Block& block) const {
    rollout.collect(block);
  }
};

enum class StepPart : std::uint8_t { kNetworks, kStep, kFinish };

template <Environment E, typename Forward, StepPart Part>
struct PartOfStep : RolloutBlocks<E, Forward> {
  StepwiseRollout<E, Forward> stepwise;
  std::int32_t t = 0;

  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void run(Block& block) const {
    if constexpr (Part == StepPart::kNetworks) {
      stepwise.networks(block);
    } else if constexpr (Part == StepPart::kStep) {
      block.phase([&](const ThreadIndex& index, auto& own) { stepwise.step(index, t, own); });
    } else {
      stepwise.finish(block, t);
    }
  }
};

}  // namespace prl
