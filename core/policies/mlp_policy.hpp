// The policy of an actor-critic MLP, behind convolutions if it sees images. Its head is a Gaussian's mean, logits, or action values.
#pragma once

#include "core/acting_policy.hpp"
#include "core/numerics/random.hpp"
#include "core/policies/policy_kernel.hpp"
#include "core/policies/state_dependent_noise.hpp"

namespace prl {

class MlpPolicy final : public ActingPolicy {
 public:
  MlpPolicy(const NetworkLayout& layout, std::uint64_t seed, int max_rows, const ExplorationSetting& exploration);

  void use_states(const float* before, float* after) override { kernel_.use_states(before, after); }
  void act(const float* parameters, const ObservationBatch& batch, const Decisions& out) override;
  void values(const float* parameters, const float* observations, int rows, bool action_values, float* values) override;
  void evaluate(const float* parameters, const ObservationBatch& batch, EvaluationAction mode, float* actions) override;

 private:
  void act_with_sde(const float* parameters, const ObservationBatch& batch, const Decisions& out);
  const NetworkSpec& spec() const { return kernel_.layout().spec; }
  const float* head(int row) const { return heads_.data() + area(row, spec().head_size); }

  std::uint64_t seed_;
  ExplorationSetting exploration_;
  PolicyKernel kernel_;
  AlignedBuffer<float> heads_;
  StateDependentDeviations deviations_;
  StateDependentNoise noise_;
};

// One action from the policy head's outputs: sampled with `rng`, or the mode of the distribution where `rng` is null.
// Writes spec.action_size() floats; returns the action's log-probability.
float choose_action(const NetworkSpec& spec, const float* head, const float* log_std, Rng* rng, float* action);

// Replaces a masked action, which rounding can let sampling choose, by the most likely one. Returns whether it did.
bool replace_masked_actions(const NetworkSpec& spec, const float* head, float* action);

}  // namespace prl
