// PPO's loss with the policy's and the value's terms together. The learner computes them apart.
#pragma once

#include "algorithms/ppo/ppo_loss.hpp"

namespace prl {

inline PpoLossTerms ppo_loss(const NetworkSpec& spec, const PpoLossSetting& setting, const PpoRows& batch,
                             const float* log_std, float* d_heads, float* d_values, float* d_log_std) {
  PpoLossTerms terms = ppo_policy_loss(spec, setting, batch, log_std, d_heads, d_log_std);
  terms += ppo_value_loss(setting, batch, d_values);
  return terms;
}

}  // namespace prl
