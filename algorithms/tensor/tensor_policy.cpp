#include "algorithms/tensor/tensor_policy.hpp"

#include "core/policies/action_distribution.hpp"

namespace prl {

torch::Tensor state_dependent_log_stds(const torch::Tensor& features, const torch::Tensor& log_sigmas) {
  const torch::Tensor variances = features.square().mm((2.0 * log_sigmas).exp());
  return 0.5 * (variances + 1e-6).log();
}

PolicyTerms policy_terms(ActionKind kind, const torch::Tensor& heads, const torch::Tensor& log_std,
                         const torch::Tensor& actions) {
  if (kind == ActionKind::kContinuous) {
    const torch::Tensor z = (actions - heads) * (-log_std).exp();
    return {(-0.5 * z * z - log_std - static_cast<double>(kHalfLogTwoPi)).sum(1),
            (log_std + static_cast<double>(kHalfLogTwoPiE)).sum(-1).expand({heads.size(0)})};
  }
  const torch::Tensor log_probs = torch::log_softmax(heads, 1);
  return {log_probs.gather(1, actions.to(torch::kInt64)).squeeze(1), -(log_probs.exp() * log_probs).sum(1)};
}

}  // namespace prl
