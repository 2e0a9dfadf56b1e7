// An epsilon-greedy policy on a table Q of [states, actions]. Its observation is the state's index, and then any mask.
//
//   pi(a | s) = epsilon / |legal(s)| + (1 - epsilon) [a in best(s)] / |best(s)|,   best(s) = argmax of Q(s, legal(s))
//
// Source: Sutton and Barto, "Reinforcement learning: an introduction" (2nd edition, 2018), section 5.4. Training breaks
// ties at random, since a new table has nothing but ties. The greedy policy of an evaluation takes the first best action.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/acting_policy.hpp"

namespace prl {

// The values of one state's legal actions. It points into the table and the observation.
class TableRow {
 public:
  TableRow(const NetworkSpec& spec, const float* table, const float* observation);

  float value(int action) const { return values_[action]; }
  int first_best_action() const { return first_best_; }
  float best_value() const { return value(first_best_); }

  int sample(float epsilon, Rng& rng) const;
  double probability(int action, double epsilon) const;
  // The mean of the values under pi.
  double expected_value(double epsilon) const;

 private:
  bool is_legal(int action) const { return mask_ == nullptr || mask_[action] != 0.0F; }
  bool is_best(int action) const { return is_legal(action) && value(action) == best_value(); }

  const float* values_;
  const float* mask_;
  int actions_;
  int first_best_ = 0;
  int legal_count_ = 0;
  int best_count_ = 0;
};

class TablePolicy final : public ActingPolicy {
 public:
  TablePolicy(const NetworkLayout& layout, std::uint64_t seed, const ExplorationSetting& exploration)
      : spec_(layout.spec), seed_(seed), exploration_(exploration) {}

  void act(const float* parameters, const ObservationBatch& batch, const Decisions& out) override;
  void values(const float* parameters, const float* observations, int rows, bool action_values, float* values) override;
  void evaluate(const float* parameters, const ObservationBatch& batch, EvaluationAction mode, float* actions) override;

 private:
  TableRow row_of(const float* table, const float* observations, int index) const;

  NetworkSpec spec_;
  std::uint64_t seed_;
  ExplorationSetting exploration_;
};

}  // namespace prl
