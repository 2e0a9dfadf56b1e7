#include "algorithms/tensor/tensor_actor_critic.hpp"

#include <cstdint>
#include <variant>

#include "algorithms/tensor/tensor_policy.hpp"
#include "core/rollouts/episode_end.hpp"

namespace prl {

TensorActorCritic::TensorActorCritic(const NetworkLayout& layout, const ActorCriticSetting& setting,
                                     const ActorCriticTargets& targets, const LearnerPlan& plan,
                                     ResidentRollouts& rollouts)
    : TensorRule(layout, setting.optimiser, plan, rollouts),
      setting_(setting),
      targets_(targets),
      advantages_(column()),
      returns_(column()) {}

torch::Tensor TensorActorCritic::bootstrap_values() const {
  torch::Tensor cut = segment_.ends == kTruncated;
  cut[-1].logical_or_(segment_.ends[-1] == 0);
  // How many there are, the host has to wait for: once a round.
  const torch::Tensor rows = cut.flatten().nonzero().squeeze(1);
  torch::Tensor bootstrap = torch::zeros({rows_}, gradient_.options());
  if (rows.numel() == 0) return bootstrap;
  const torch::Tensor values = network_.values(network_.inputs(segment_.cut_observations.index_select(0, rows)));
  return bootstrap.index_copy_(0, rows, values.squeeze(1));
}

void TensorActorCritic::correct_off_policy(const VtraceTargets& targets, const torch::Tensor& values,
                                           const torch::Tensor& log_probs) {
  const torch::NoGradGuard no_gradient;
  const torch::Tensor own_values = values.detach().contiguous();
  const torch::Tensor bootstrap = bootstrap_values();
  const torch::Tensor log_ratios =
      targets.correct ? (log_probs.detach() - segment_.log_probs).contiguous() : torch::zeros_like(own_values);
  TimeMajorSegment segment = rollouts_.resident_segment();
  segment.values = own_values.data_ptr<float>();
  segment.bootstrap = bootstrap.data_ptr<float>();
  rollouts_.write_vtrace(segment, log_ratios.data_ptr<float>(),
                         {setting_.gamma, targets.lambda, targets.rho_bar, targets.c_bar},
                         advantages_.data_ptr<float>(), returns_.data_ptr<float>());
}

void TensorActorCritic::learn_segment() {
  const auto outputs = network_.forward(network_.inputs(segment_.observations));
  const torch::Tensor values = outputs.values.squeeze(1);
  const PolicyTerms policy =
      policy_terms(layout_.spec.action_kind, outputs.heads, network_.log_std(), segment_.actions);
  if (const auto* vtrace = std::get_if<VtraceTargets>(&targets_)) {
    correct_off_policy(*vtrace, values, policy.log_probs);
  } else {
    rollouts_.write_advantages(rollouts_.resident_segment(), setting_.gamma, std::get<NStepTargets>(targets_).lambda,
                               advantages_.data_ptr<float>(), returns_.data_ptr<float>());
  }
  const torch::Tensor policy_loss = -(advantages_ * policy.log_probs).mean();
  const torch::Tensor value_loss = (values - returns_).square().mean();
  const torch::Tensor entropy = policy.entropy.mean();
  descend(static_cast<double>(setting_.loss.value_coefficient) * value_loss + policy_loss -
          static_cast<double>(setting_.loss.entropy_coefficient) * entropy);
  values_ = values.detach();
  policy_loss_ = policy_loss.detach();
  value_loss_ = value_loss.detach();
  entropy_ = entropy.detach();
}

Diagnostics TensorActorCritic::diagnostics() const {
  if (!values_.defined()) return {};
  return {.policy_loss = policy_loss_.item<double>(),
          .value_loss = value_loss_.item<double>(),
          .entropy = entropy_.item<double>(),
          .explained_variance = explained_variance(returns_, values_)};
}

}  // namespace prl
