// One policy with shared parameters for all agents of a world (core/rollouts/observation_fields.hpp).
//
// Every agent acts on its own observation alone. The learner computes values, so they are written as 0 here.
#pragma once

#include "core/acting_policy.hpp"
#include "core/policies/policy_kernel.hpp"

namespace prl {

class AgentsPolicy final : public ActingPolicy {
 public:
  AgentsPolicy(const NetworkLayout& layout, std::uint64_t seed, int max_worlds);

  void act(const float* parameters, const ObservationBatch& batch, const Decisions& out) override;
  void values(const float* parameters, const float* observations, int rows, bool action_values, float* values) override;
  void evaluate(const float* parameters, const ObservationBatch& batch, EvaluationAction mode, float* actions) override;

 private:
  const NetworkSpec& spec() const { return kernel_.layout().spec; }
  float* head(int row) { return heads_.data() + area(row, spec().head_size); }
  // Writes the masked heads of all agents and returns their numbers in the run.
  std::span<const std::uint32_t> forward(const float* parameters, const ObservationBatch& batch);

  std::uint64_t seed_;
  PolicyKernel kernel_;
  AlignedBuffer<float> observations_;
  AlignedBuffer<float> heads_;
  AlignedBuffer<std::uint32_t> numbers_;
};

}  // namespace prl
