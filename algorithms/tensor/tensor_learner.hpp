// Learning where rollouts lie (core/rollouts/resident_rollouts.hpp): PPO, A2C and V-trace on LibTorch tensors that view a GPU's
// memory, or the host's where that runs the kernels. No segment is copied, and the parameters are one flat array that the
// optimiser steps and the kernels read.
//
// The rules are those of algorithms/ppo/ppo.hpp and actor_critic.hpp, with their minibatches; gradients come from autograd and
// sums go in the device's order, so parameters differ by rounding. Not here: several shards, threads or learners.
//
// LibTorch's types stay out of this header, so that few files compile them.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <stdexcept>
#include <vector>

#include "algorithms/registry.hpp"
#include "core/learner.hpp"
#include "core/policies/network_layout.hpp"
#include "core/rollouts/resident_rollouts.hpp"

namespace prl {

// The host's copy of what the optimiser keeps between rounds.
struct TensorOptimiserState {
  std::vector<float> first_moment;   // empty for RMSProp
  std::vector<float> second_moment;  // RMSProp's mean square
  long rounds = 0;
  long updates = 0;
};

class TensorLearner {
 public:
  virtual ~TensorLearner() = default;

  // Copies the first parameters to where the rollouts have theirs.
  virtual void start(std::span<const float> parameters) = 0;

  // Learns from the rollouts' last segment. Returns once the device has everything to do, not when it has done it; throws
  // std::runtime_error, one line.
  virtual void learn() = 0;
  // Gradient steps of a round.
  virtual int updates_due() const = 0;

  // Copies to the host, when the device has done what it was given: parameters, and the last update's gradient before
  // clipping. [parameter_count], or as many of the first as `to` holds.
  virtual void copy_parameters(std::span<float> to) const = 0;
  virtual void copy_gradient(std::span<float> to) const = 0;

  // For checkpoints, between rounds.
  virtual void copy_optimiser(TensorOptimiserState& /*to*/) const { refuse_checkpoints(); }
  virtual void restore_optimiser(const TensorOptimiserState& /*from*/) { refuse_checkpoints(); }

  // Of the last round's updates. It waits for the device.
  virtual Diagnostics diagnostics() const { return {}; }

 private:
  static void refuse_checkpoints() { throw std::logic_error("this learner does not support checkpoints"); }
};

// Whether LibTorch computes on a GPU here. algorithms/tensor/torch_gpu.hpp says when to ask, and has the reason if not.
bool torch_has_gpu();

// Why the rule has no learner on tensors; empty where it has.
std::string_view why_not_on_tensors(const RuleSetting& setting);

// Learns from `rollouts`, which must outlive it, as must `layout`; the plan has one shard. V-trace needs cut observations.
// Throws std::runtime_error, one line.
std::unique_ptr<TensorLearner> make_tensor_learner(const RuleSetting& setting, const NetworkLayout& layout,
                                                   const LearnerPlan& plan, ResidentRollouts& rollouts);

}  // namespace prl
