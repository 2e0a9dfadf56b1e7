// PPO's samples from rollouts that an older policy mu has collected.
//
//   values:     A_t and R_t by GAE, with the learner's present V, also at truncations and at a rollout's end
//   decoupled:  those, and  L = -mean[w min(r A, clip(r, 1 - eps, 1 + eps) A)],
//               where r = pi(a|s) / pi_prox(a|s) and w = min(2, pi_prox(a|s) / mu(a|s))
//
// The proximal policy pi_prox is the learner's policy when it takes in the batch. Since w is positive, L is PPO's usual
// loss with pi_prox in place of mu and w A in place of A. With mu = pi_prox, every bit is that of plain PPO.
//
// Source: Hilton, Cobbe and Schulman, "Batch size-invariance for policy optimization" (2022, arXiv 2110.00641).
// Deviations: the authors' code keeps the actor's values, and caps the whole ratio pi / mu at 100. Here the values are
// computed again, and w is capped at 2. A recurrent network starts each rollout from the state that the actor had.
#pragma once

#include <span>

#include "algorithms/networks/policy_deviations.hpp"
#include "algorithms/ppo/ppo_setting.hpp"
#include "algorithms/returns/advantage_samples.hpp"
#include "core/policies/policy_kernel.hpp"

namespace prl {

// One shard's correction. Nothing is allocated after construction.
class LagCorrector {
 public:
  // The cap on the weight w. A cap of 2 needed fewer steps than caps of 1 and 5 on Pendulum-v1, with seeds 701 to 712.
  static constexpr float kLargestWeight = 2.0F;

  LagCorrector(const NetworkLayout& layout, const PpoSetting& setting, int steps, int samples);

  // Corrects the `samples` that AdvantageSampler::take() wrote for [begin, end). The segment stays as it is. Throws
  // std::invalid_argument if it has no cut observations.
  void correct(const float* parameters, const SegmentView& segment, int begin, int end, SampleColumns& samples);

  // Multiplies a minibatch's advantages by the weights of its `rows`.
  void weigh(std::span<const int> rows, float* advantages) const;

 private:
  void evaluate(const float* parameters, const TrajectoryView& trajectory, int steps);
  void evaluate_block(const float* parameters, const TrajectoryView& trajectory, int first, int rows);
  void estimate_advantages(TrajectoryView trajectory, int steps);

  PpoSetting setting_;
  int block_rows_;
  PolicyKernel kernel_;
  PolicyDeviations deviations_;
  AlignedBuffer<float> heads_;
  AlignedBuffer<float> state_;  // a recurrent network's state
  // The next five buffers have an entry for each step of one trajectory.
  AlignedBuffer<float> log_probs_;
  AlignedBuffer<float> values_;
  AlignedBuffer<float> bootstrap_;
  AlignedBuffer<float> advantages_;
  AlignedBuffer<float> returns_;
  AlignedBuffer<float> sample_weights_;  // one for each of the shard's samples
};

}  // namespace prl
