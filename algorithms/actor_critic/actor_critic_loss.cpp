#include "algorithms/actor_critic/actor_critic_loss.hpp"

#include <algorithm>
#include <array>
#include <span>

#include "algorithms/networks/divided_loss.hpp"
#include "algorithms/networks/policy_rows.hpp"

namespace prl {

ActorCriticTerms actor_critic_loss(const NetworkSpec& spec, const ActorCriticLossSetting& setting,
                                   const ActorCriticRows& batch, const float* log_std, float* d_heads, float* d_values,
                                   float* d_log_std) {
  const auto weight = static_cast<float>(1.0 / batch.divisor);
  const float d_entropy = -setting.entropy_coefficient * weight;
  std::array<float, PolicyRows::kMost> d_log_probs;
  ActorCriticTerms terms;
  for (int first = 0; first < batch.rows; first += PolicyRows::kMost) {
    const int rows = std::min(PolicyRows::kMost, batch.rows - first);
    const int deviations = first * spec.log_std_stride();
    PolicyRows policy(spec, log_std + deviations);
    const float* advantages = batch.advantages + first;
    const std::span<const float> log_probs =
        policy.log_probs(batch.heads + first * spec.head_size, batch.actions + first * spec.action_size(), rows);
    for (std::size_t r = 0; r < log_probs.size(); ++r) d_log_probs[r] = -advantages[r] * weight;
    float* const log_std_terms =
        batch.log_std_terms != nullptr ? batch.log_std_terms + first * spec.head_size : nullptr;
    const std::span<const float> entropies = policy.backward(
        d_log_probs.data(), d_entropy, d_heads + first * spec.head_size, d_log_std + deviations, log_std_terms);
    for (std::size_t r = 0; r < log_probs.size(); ++r) {
      terms.policy -= static_cast<double>(advantages[r] * log_probs[r] * weight);
      terms.entropy += static_cast<double>(entropies[r] * weight);
    }
  }
  for (int r = 0; r < batch.rows; ++r) {
    const float error = batch.values[r] - batch.returns[r];
    d_values[r] = setting.value_coefficient * weight * 2.0F * error;
    terms.value += static_cast<double>(error * error * weight);
  }
  return terms;
}

ActorCriticTerms actor_critic_loss(const NetworkSpec& spec, const ActorCriticLossSetting& setting,
                                   const ActorCriticRows& batch, const float* log_std, float* d_heads, float* d_values,
                                   float* d_log_std, DividedLoss<ActorCriticTerms>& divided) {
  return divided.sum(batch.rows, d_log_std, [&](IndexSpan own, float* log_std_terms) {
    const std::size_t outputs = area(own.first, spec.head_size);
    const std::size_t deviations = area(own.first, spec.log_std_stride());
    const ActorCriticRows rows{own.count,
                               batch.divisor,
                               batch.heads + outputs,
                               batch.values + own.first,
                               batch.actions + area(own.first, spec.action_size()),
                               batch.advantages + own.first,
                               batch.returns + own.first,
                               log_std_terms};
    return actor_critic_loss(spec, setting, rows, log_std + deviations, d_heads + outputs, d_values + own.first,
                             d_log_std + deviations);
  });
}

}  // namespace prl
