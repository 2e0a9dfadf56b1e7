#include "algorithms/ppo/ppo_loss.hpp"

#include <algorithm>
#include <array>
#include <span>

#include "algorithms/networks/policy_rows.hpp"
#include "core/numerics/float_math.hpp"
#include "core/numerics/loop_hints.hpp"

namespace prl {
namespace {

// At most PolicyRows::kMost of a minibatch's rows, by the clipped objective alone. Loss terms are those of each row.
struct SurrogateRows {
  using Column = std::array<float, PolicyRows::kMost>;

  void compute(std::span<const float> log_probs, const float* old_log_probs, const float* advantages, float clip,
               float row_weight) {
    PRL_INDEPENDENT_ITERATIONS
    for (std::size_t r = 0; r < log_probs.size(); ++r) {
      const float log_ratio = log_probs[r] - old_log_probs[r];
      const float ratio = fast_exp(log_ratio);
      const Surrogate surrogate = clipped_surrogate(ratio, advantages[r], clip);
      d_log_probs[r] = surrogate.d_log_prob * row_weight;
      losses[r] = surrogate.loss * row_weight;
      clipped[r] = surrogate.clipped ? row_weight : 0.0F;
      kl[r] = (ratio - 1.0F - log_ratio) * row_weight;
    }
  }

  Column d_log_probs, losses, clipped, kl;
};

}  // namespace

PpoLossTerms ppo_policy_loss(const NetworkSpec& spec, const PpoLossSetting& setting, const PpoRows& batch,
                             const float* log_std, float* d_heads, float* d_log_std) {
  const float weight = 1.0F / static_cast<float>(batch.total_rows);
  const float d_entropy = -setting.entropy_coefficient * weight;
  SurrogateRows surrogates;
  PpoLossTerms terms;
  for (int first = 0; first < batch.rows; first += PolicyRows::kMost) {
    const int rows = std::min(PolicyRows::kMost, batch.rows - first);
    const int deviations = first * spec.log_std_stride();
    PolicyRows policy(spec, log_std + deviations);
    surrogates.compute(
        policy.log_probs(batch.heads + first * spec.head_size, batch.actions + first * spec.action_size(), rows),
        batch.old_log_probs + first, batch.advantages + first, setting.clip, weight);
    float* const log_std_terms =
        batch.log_std_terms != nullptr ? batch.log_std_terms + first * spec.head_size : nullptr;
    const std::span<const float> entropies =
        policy.backward(surrogates.d_log_probs.data(), d_entropy, d_heads + first * spec.head_size,
                        d_log_std + deviations, log_std_terms);
    for (std::size_t r = 0; r < entropies.size(); ++r) {
      terms.policy += static_cast<double>(surrogates.losses[r]);
      terms.entropy += static_cast<double>(entropies[r] * weight);
      terms.clip_fraction += static_cast<double>(surrogates.clipped[r]);
      terms.approximate_kl += static_cast<double>(surrogates.kl[r]);
    }
  }
  return terms;
}

PpoLossTerms ppo_value_loss(const PpoLossSetting& setting, const PpoRows& batch, float* d_values) {
  const float weight = 1.0F / static_cast<float>(batch.total_rows);
  PpoLossTerms terms;
  for (int r = 0; r < batch.rows; ++r) {
    const ValueError error = value_error(batch.values[r], batch.old_values[r], batch.returns[r], setting);
    d_values[r] = setting.value_coefficient * weight * error.d_value;
    terms.value += static_cast<double>(error.loss * weight);
  }
  return terms;
}

}  // namespace prl
