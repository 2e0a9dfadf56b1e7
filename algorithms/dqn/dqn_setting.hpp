// What can be set of DQN and of Ape-X's parts.
#pragma once

#include <cmath>
#include <vector>

#include "algorithms/dqn/dqn_loss.hpp"
#include "algorithms/networks/backpropagation.hpp"
#include "algorithms/optimisers/adam.hpp"
#include "algorithms/setting_field.hpp"
#include "core/policies/exploration.hpp"

namespace prl {

// What a batch is made of: draws with replacement, equally likely or by priority; or the newest transitions, each once.
enum class ReplayKind { kUniform, kPrioritised, kNewest };
// The priority of a transition that has just come: the largest so far, its own error under the learner's networks, or its
// own error under the parameters that its actor had when it acted.
enum class FirstPriority { kLargest, kError, kActor };

struct DqnSetting {
  float learning_rate = 1e-3F;
  float gamma = 0.99F;
  int n_step = 1;
  DqnLossSetting loss;
  int batch = 64;
  ReplayKind replay = ReplayKind::kUniform;
  int replay_capacity = 100'000;
  int learning_starts = 1000;  // environment steps
  int train_every = 1;         // environment steps an update, all environments together
  int target_interval = 500;   // updates; 0: from one meeting with other learners to the next
  float priority_exponent = 0.6F;
  float importance_exponent = 0.4F;
  bool anneal_importance = false;  // linearly to 1 over total_rounds
  FirstPriority first_priority = FirstPriority::kLargest;
  float max_gradient_norm = 10.0F;
  AdamSetting adam;
  ExplorationSetting exploration{.kind = Exploration::kScheduled};  // its environments come from the run
  Backpropagation backpropagation = Backpropagation::kFlat;
  bool anneal_learning_rate = false;  // linearly to 0 over total_rounds
  float tau = 1.0F;
  float polyak_steps = 1.0F;
};

std::vector<SettingField> fields_of(DqnSetting& setting);
Descriptor describe(const DqnSetting& setting);

// Whether first priorities come from the actors' action values.
inline bool wants_action_values(const DqnSetting& setting) {
  return setting.replay == ReplayKind::kPrioritised && setting.first_priority == FirstPriority::kActor;
}

// Whether the target network moves after that many updates, and how far towards the online one.
inline bool moves_target(const DqnSetting& setting, long updates) {
  return setting.target_interval > 0 && updates % setting.target_interval == 0;
}
inline float target_weight(const DqnSetting& setting) {
  if (setting.tau == 1.0F) return 1.0F;
  const double kept = std::pow(1.0 - static_cast<double>(setting.tau), static_cast<double>(setting.polyak_steps));
  return static_cast<float>(1.0 - kept);
}

// Throws std::invalid_argument unless every shard has an environment, a part of the batch, and room for that part.
void check_round(const DqnSetting& setting, int environments, int shards);

}  // namespace prl
