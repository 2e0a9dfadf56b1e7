// Where kernels run for gpu_kernels, and the networks that it runs them with.
#pragma once

#include <cmath>
#include <cstdint>
#include <string_view>
#include <vector>

#include "benchmarks/gpu/kernels/q_learning_run.hpp"
#include "benchmarks/gpu/kernels/random_step_run.hpp"
#include "benchmarks/gpu/kernels/transfer_run.hpp"
#include "core/numerics/random.hpp"
#include "core/policies/network_layout.hpp"
#include "device/rollouts/policy_rollout_run.hpp"
#include "envs/registry.hpp"

namespace prl::gpu {

inline constexpr std::uint64_t kSeed = 11;

// On the device, or on the processor in its place.
struct Place {
  bool host = false;

  auto random_steps(std::string_view environment, int count) const {
    return host ? random_steps_on_host(environment, kSeed, count) : random_steps_on_device(environment, kSeed, count);
  }
  auto rollouts(const PolicyRolloutSetting& setting, const NetworkLayout& layout) const {
    return host ? policy_rollouts_on_host(setting, layout, ThreadOrder::kBackwards)
                : policy_rollouts_on_device(setting, layout);
  }
  auto q_learning(const FlatTable& table, const QLearningSetting& setting) const {
    return host ? q_learning_on_host(table, setting) : q_learning_on_device(table, setting);
  }
  auto transfers(std::size_t bytes, HostMemory memory) const {
    return host ? transfers_on_host(bytes, memory) : transfers_on_device(bytes, memory);
  }
  // From a flag's size to a segment's: 2^28 bytes are 128 steps of 57,000 environments of CartPole-v1.
  std::vector<std::size_t> transfer_sizes() const {
    if (host) return {4096};
    return {1U << 10U, 1U << 14U, 1U << 18U, 1U << 22U, 1U << 26U, 1U << 28U};
  }
};

// Two networks with two hidden layers of `width` units each.
inline NetworkLayout network_of(const EnvironmentInfo& info, int width) {
  NetworkSpec spec;
  spec.observation_size = info.observation_size;
  spec.head_size = info.head_size;
  spec.action_kind = info.discrete ? ActionKind::kDiscrete : ActionKind::kContinuous;
  spec.hidden = {width, width};
  spec.shared_trunk = false;
  return NetworkLayout(spec);
}

// Normal, with the scale that keeps activations within the slopes of tanh.
inline std::vector<float> parameters_of(const NetworkLayout& layout) {
  std::vector<float> parameters(layout.parameter_count);
  const float scale = 1.2F / std::sqrt(static_cast<float>(layout.widest_layer()));
  Rng rng(kSeed, RandomPurpose::kInitialisation, 0, 0);
  for (float& x : parameters) x = scale * rng.normal();
  return parameters;
}

}  // namespace prl::gpu
