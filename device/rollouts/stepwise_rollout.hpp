// The same segment with the policy outside: three launches a step, as a program has it that calls a network, then an
// environment. What threads keep in registers through device/rollouts/policy_rollout.hpp's one launch goes through memory:
//
//   networks(t): heads and V(s_t) of all environments    step(t): the action, written, and its step
//   finish(t):   V of what follows, in blocks where some environment is cut; then rewards, ends, new episodes
//
// Bodies and order are those of the one launch, and so are the bits. It is there to be compared with.
#pragma once

#include <cstddef>
#include <cstdint>

#include "device/rollouts/policy_rollout.hpp"

namespace prl {

// Between launches. Does not own its arrays.
struct BetweenLaunches {
  float* heads = nullptr;  // [head size][environments]
  float* values = nullptr;
  float* rewards = nullptr;
  std::uint8_t* ends = nullptr;
  std::uint8_t* cut = nullptr;
};

template <Environment E, typename Forward>
struct StepwiseRollout {
  using Rollout = PolicyRollout<E, Forward>;
  using Own = typename Rollout::Own;

  Rollout rollout;
  BetweenLaunches between;

  // Body of a kernel of blocks as the rollout's.
  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void networks(Block& block) const {
    block.phase([&](const ThreadIndex& index, Own& own) { rollout.load(index, own); });
    PRL_DEVICE_ROLLED
    for (std::int32_t pass = kPolicyPass; pass <= kValuePass; ++pass) {
      if (pass == kValuePass && rollout.forward.network.shared_trunk) continue;
      rollout.forward.apply(block, pass);
    }
    block.phase([&](const ThreadIndex& index, Own& own) {
      if (!own.active) return;
      PRL_DEVICE_UNROLL
      for (std::size_t k = 0; k < own.head.size(); ++k) between.heads[at(k, index)] = own.head[k];
      between.values[at(0, index)] = own.value;
    });
  }

  // A thread's part of a kernel of blocks as the rollout's.
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void step(const ThreadIndex& index, std::int32_t t, Own& own) const {
    rollout.load(index, own);
    if (!own.active) return;
    PRL_DEVICE_UNROLL
    for (std::size_t k = 0; k < own.head.size(); ++k) own.head[k] = between.heads[at(k, index)];
    own.value = between.values[at(0, index)];
    rollout.act(index, t, rollout.forward.parameters + rollout.forward.network.log_std_offset, own);
    between.rewards[at(0, index)] = own.reward;
    between.ends[at(0, index)] = own.ends;
    between.cut[at(0, index)] = own.cut ? 1 : 0;
    rollout.store(index, own);
  }

  // Body of a kernel of blocks as the rollout's.
  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void finish(Block& block, std::int32_t t) const {
    block.phase([&](const ThreadIndex& index, Own& own) {
      rollout.load(index, own);
      if (!own.active) return;
      own.reward = between.rewards[at(0, index)];
      own.ends = between.ends[at(0, index)];
      own.cut = between.cut[at(0, index)] != 0;
    });
    if (block.any([](const Own& own) { return own.cut; })) rollout.forward.apply(block, kNextValuePass);
    block.phase([&](const ThreadIndex& index, Own& own) {
      rollout.finish(index, t, own);
      rollout.store(index, own);
    });
  }

 private:
  PRL_HOST_DEVICE std::size_t at(std::size_t member, const ThreadIndex& index) const {
    return member * static_cast<std::size_t>(rollout.environments.count) +
           static_cast<std::size_t>(Rollout::environment(index));
  }
};

}  // namespace prl
