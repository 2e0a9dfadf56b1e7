// Action values from a network's outputs, for acting and for learning.
//
//   Q(s, a) = head_a,   or dueling  V(s) + head_a - mean_k head_k
//
// Source: Wang et al., "Dueling network architectures for deep reinforcement learning" (ICML 2016), equation 9. Deviation:
// none. The greatest head is the greatest action value either way. The mean is over the actions that are not masked.
#pragma once

#include <algorithm>

#include "core/policies/action_distribution.hpp"
#include "core/rollouts/observation_fields.hpp"

namespace prl {

// How many are not masked. Values that have overflowed may all look so, and then all count.
inline int legal_actions(const float* head, int actions) {
  const auto masked = static_cast<int>(std::count(head, head + actions, kMaskedLogit));
  return masked < actions ? actions - masked : actions;
}

// Q(s, action) of one row of outputs.
inline float action_value(const float* head, float value, int actions, int action, bool dueling) {
  if (!dueling) return head[action];
  float sum = 0.0F;
  for (int k = 0; k < actions; ++k) sum += head[k] == kMaskedLogit ? 0.0F : head[k];
  return value + head[action] - sum / static_cast<float>(legal_actions(head, actions));
}

// max_a Q(s, a) of one row of outputs.
inline float greatest_action_value(const float* head, float value, int actions, bool dueling) {
  return action_value(head, value, actions, greedy_categorical(head, actions), dueling);
}

}  // namespace prl
