// The distribution of MultiDiscrete actions: independent categorical distributions, whose logits lie side by side.
//
//   log pi(a) = sum_d log pi_d(a_d),     entropy = sum_d entropy_d
//
// core/policies/action_distribution.hpp has each factor. `counts` are the numbers of choices; an action is one index a dimension.
#pragma once

#include <span>

#include "core/policies/action_distribution.hpp"

namespace prl {

inline float multi_categorical_log_prob(const float* logits, std::span<const int> counts, const float* action) {
  float log_prob = 0.0F;
  for (const int count : counts) {
    log_prob += categorical_log_prob(logits, count, static_cast<int>(*action++));
    logits += count;
  }
  return log_prob;
}

// Samples with `rng`, or takes the mode where that is null.
inline void choose_multi_categorical(const float* logits, std::span<const int> counts, Rng* rng, float* action) {
  for (const int count : counts) {
    const int index = rng != nullptr ? sample_categorical(logits, count, *rng) : greedy_categorical(logits, count);
    *action++ = static_cast<float>(index);
    logits += count;
  }
}

}  // namespace prl
