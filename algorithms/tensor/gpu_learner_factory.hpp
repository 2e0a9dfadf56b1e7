// Makes the learner of algorithms/tensor/gpu_learner.hpp. LibTorch's types stay out of this header, so that few files
// compile them.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "algorithms/ppo/fused_gradient.hpp"
#include "algorithms/registry.hpp"
#include "algorithms/replay/replay_learner.hpp"
#include "core/rollouts/resident_rollouts.hpp"

namespace prl {

// What prl's own kernels offer a learner. Both must outlive it.
struct GpuKernelsOfLearner {
  ResidentRollouts* rollouts = nullptr;  // read in place of the segments that ingest() gets; null if CPUs collect
  FusedPpoGradient* gradient = nullptr;  // null if LibTorch computes the gradient
};

// Why this algorithm and network have no such learner; empty if they have.
std::string_view why_no_gpu_learner(const RuleSetting& setting, const NetworkSpec& network);

// Works like make_learner(). No gradient reaches the host, so the plan must have one shard and no absent steps, and
// nobody else may change the parameters after the first segment. Throws std::runtime_error with one line.
std::unique_ptr<Learner> make_gpu_learner(const RuleSetting& setting, const NetworkLayout& layout,
                                          const LearnerPlan& plan, LearnerStorage storage,
                                          const GpuKernelsOfLearner& kernels = {});

// What the LibTorch library makes that learner from.
struct GpuLearnerParts {
  const NetworkLayout& layout;
  const LearnerPlan& plan;
  LearnerStorage storage;
  GpuKernelsOfLearner kernels = {};
  std::shared_ptr<ReplayLearner> on_host = nullptr;  // the CPU's learner of SAC or DQN, with the same storage
  // For SAC with several shards or learners, the local shard whose gradient alone is computed. The caller applies it.
  std::optional<int> only_gradient_of = std::nullopt;
  void (*before_waiting)() = nullptr;  // tells the account of time that the host is about to wait for the updates
};

}  // namespace prl
