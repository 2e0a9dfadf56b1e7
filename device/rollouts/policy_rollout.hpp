// A segment with the policy inside, in one launch: a block carries its environments from the first step to the last, an
// environment a thread. Step t of environment e:
//
//   a_t ~ pi(. | s_t; theta), written with s_t, ln pi(a_t | s_t), V(s_t), then the reward, how the episode ended, and the
//   bootstrap value where the recursion is cut
//
// as core/rollouts/rollout_recorder.hpp and core/stepping/vector_env.hpp do it: same order of operations, same random numbers. The whole
// block applies the networks: device/networks/narrow_forward.hpp or device/networks/wide_forward.hpp.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "core/numerics/loop_hints.hpp"
#include "core/policies/action_distribution.hpp"
#include "core/rollouts/time_major_segment.hpp"
#include "device/platform/thread_index.hpp"
#include "device/rollouts/rollout_network.hpp"
#include "device/stepping/environment_arrays.hpp"

namespace prl {

template <Environment E, typename Forward>
struct PolicyRollout {
  static constexpr std::int32_t kHeadSize = E::kDiscrete ? E::kActionCount : E::kActionSize;

  // What a thread keeps of its environment from phase to phase.
  struct Own {
    bool active = false;  // a block may have fewer environments than threads
    typename E::State state{};
    std::int32_t elapsed = 0;
    std::array<float, E::kObservationSize> observation{};
    typename Forward::Own forward;  // not initialised
    std::array<float, kHeadSize> head{};
    float value = 0.0F;
    float reward = 0.0F;
    std::uint8_t ends = 0;
    bool cut = false;
  };

  EnvironmentArrays<E> environments;
  Forward forward;
  std::uint64_t first_step = 0;  // steps that every environment has taken before
  TimeMajorSegment out;

  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void collect(Block& block) const {
    block.phase([&](const ThreadIndex& index, Own& own) { load(index, own); });
    PRL_DEVICE_ROLLED
    for (std::int32_t t = 0; t < out.steps; ++t) {
      PRL_DEVICE_ROLLED
      for (std::int32_t pass = kPolicyPass; pass <= kNextValuePass; ++pass) {
        if (pass == kValuePass && forward.network.shared_trunk) continue;
        if (pass == kNextValuePass) {
          block.phase([&](const ThreadIndex& index, Own& own) { act(index, t, forward.log_std(block), own); });
          if (!block.any([](const Own& own) { return own.cut; })) continue;
        }
        forward.apply(block, pass);
      }
      block.phase([&](const ThreadIndex& index, Own& own) { finish(index, t, own); });
    }
    block.phase([&](const ThreadIndex& index, Own& own) { store(index, own); });
  }

  // Which environment a thread has, if it is active.
  PRL_HOST_DEVICE static std::int64_t environment(const ThreadIndex& index) {
    return static_cast<std::int64_t>(index.block) * Forward::kEnvironments + index.thread;
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void load(const ThreadIndex& index, Own& own) const {
    own.active = index.thread < Forward::kEnvironments && environment(index) < environments.count;
    if (own.active) {
      own.state = environments.load(environment(index));
      own.elapsed = environments.elapsed[environment(index)];
    }
    E::observe(own.state, own.observation.data());
  }

  PRL_HOST_DEVICE PRL_DEVICE_INLINE void store(const ThreadIndex& index, const Own& own) const {
    if (!own.active) return;
    environments.store(environment(index), own.state);
    environments.elapsed[environment(index)] = own.elapsed;
  }

  // Chooses the action, writes the row but for what the environment answers, and steps.
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void act(const ThreadIndex& index, std::int32_t t, const float* log_std,
                                             Own& own) const {
    own.cut = false;
    if (!own.active) return;
    const std::size_t row = out.row(t, environment(index));
    Rng rng(environments.seed, RandomPurpose::kAction, environments.number(environment(index)),
            first_step + static_cast<std::uint64_t>(t));
    std::array<float, E::kActionSize> action;
    out.log_probs[row] = choose(own.head, log_std, rng, action);
    out.values[row] = own.value;
    PRL_DEVICE_UNROLL
    for (std::size_t k = 0; k < own.observation.size(); ++k) {
      out.observations[row * own.observation.size() + k] = own.observation[k];
    }
    for (std::size_t k = 0; k < action.size(); ++k) out.actions[row * action.size() + k] = action[k];
    const typename E::Outcome outcome = E::step(own.state, action.data());
    own.reward = outcome.reward;
    own.ends = ends_of<E>(outcome, ++own.elapsed);
    own.cut = own.ends == kTruncated || (t == out.steps - 1 && own.ends == 0);
    E::observe(own.state, own.observation.data());
  }

  // Writes what the environment answered, and begins a new episode where one ended.
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void finish(const ThreadIndex& index, std::int32_t t, Own& own) const {
    if (!own.active) return;
    const std::size_t row = out.row(t, environment(index));
    out.rewards[row] = own.reward;
    out.ends[row] = own.ends;
    out.bootstrap[row] = own.cut ? own.value : 0.0F;
    if (own.cut && out.cut_observations != nullptr) {
      PRL_DEVICE_UNROLL
      for (std::size_t k = 0; k < own.observation.size(); ++k) {
        out.cut_observations[row * own.observation.size() + k] = own.observation[k];
      }
    }
    if (own.ends == 0) return;
    own.state = environments.fresh(environment(index), first_step + static_cast<std::uint64_t>(t) + 1);
    own.elapsed = 0;
    E::observe(own.state, own.observation.data());
  }

 private:
  // Returns the log-probability.
  PRL_HOST_DEVICE static float choose(const std::array<float, kHeadSize>& head, const float* log_std, Rng& rng,
                                      std::array<float, E::kActionSize>& action) {
    if constexpr (E::kDiscrete) {
      // sample_categorical(), by selections: with an index into it the head would not stay in registers.
      const float normaliser = log_sum_exp(head.data(), kHeadSize);
      float remaining = rng.uniform<float>();
      float index = static_cast<float>(kHeadSize - 1);
      float logit = head[kHeadSize - 1];
      bool chosen = false;
      PRL_DEVICE_UNROLL
      for (std::size_t k = 0; k < head.size() - 1; ++k) {
        remaining -= fast_exp(head[k] - normaliser);
        const bool here = !chosen & (remaining < 0.0F);
        index = here ? static_cast<float>(k) : index;
        logit = here ? head[k] : logit;
        chosen = chosen | here;
      }
      action[0] = index;
      return logit - normaliser;
    } else {
      sample_gaussian(head.data(), log_std, kHeadSize, rng, action.data());
      return gaussian_log_prob(head.data(), log_std, action.data(), kHeadSize);
    }
  }
};

}  // namespace prl
