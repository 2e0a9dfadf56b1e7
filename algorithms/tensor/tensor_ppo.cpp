#include "algorithms/tensor/tensor_ppo.hpp"

#include <cstdint>

#include "algorithms/tensor/tensor_device.hpp"
#include "algorithms/tensor/tensor_policy.hpp"

namespace prl {
namespace {

OptimiserSetting optimiser_of(const PpoSetting& setting) {
  return {OptimiserKind::kAdam, setting.learning_rate, setting.anneal_learning_rate, setting.max_gradient_norm, {},
          setting.adam};
}

// To mean 0 and deviation 1, unbiased; one row has no spread to divide by.
torch::Tensor normalised(const torch::Tensor& advantages) {
  if (advantages.size(0) == 1) return advantages;
  return (advantages - advantages.mean()) / (advantages.std() + 1e-8);
}

}  // namespace

TensorPpo::TensorPpo(const NetworkLayout& layout, const PpoSetting& setting, const LearnerPlan& plan,
                     ResidentRollouts& rollouts)
    : TensorRule(layout, optimiser_of(setting), plan, rollouts),
      setting_(setting),
      plan_(plan.environments * plan.steps, setting.minibatch, setting.epochs, 1),
      seed_(plan.seed),
      order_(static_cast<std::size_t>(rows_) * static_cast<std::size_t>(setting.epochs)),
      advantages_(column()),
      returns_(column()) {}

torch::Tensor TensorPpo::shuffled_rows() {
  plan_.shuffle(seed_, static_cast<std::uint64_t>(optimiser().rounds()), 0, order_);
  const torch::Tensor order = torch::from_blob(order_.data(), {static_cast<std::int64_t>(order_.size())}, torch::kInt32);
  const torch::Tensor samples = moved_to(CopyPurpose::kControl, order, device_);
  // The plan counts an environment's steps one after the other, the segment a step's environments.
  const TimeMajorSegment& segment = rollouts_.resident_segment();
  return samples.remainder(segment.steps) * segment.environments + samples.div(segment.steps, "floor");
}

torch::Tensor TensorPpo::loss_of(const torch::Tensor& rows) {
  const PpoLossSetting& loss = setting_.loss;
  const auto clip = static_cast<double>(setting_.anneal_clip ? optimiser().annealed(loss.clip) : loss.clip);
  const auto outputs = network_.forward(network_.inputs(segment_.observations.index_select(0, rows)));
  const PolicyTerms policy =
      policy_terms(layout_.spec.action_kind, outputs.heads, network_.log_std(), segment_.actions.index_select(0, rows));
  torch::Tensor advantages = advantages_.index_select(0, rows);
  if (setting_.normalise_advantages) advantages = normalised(advantages);
  const torch::Tensor log_ratio = policy.log_probs - segment_.log_probs.index_select(0, rows);
  const torch::Tensor ratio = log_ratio.exp();
  const torch::Tensor clipped_ratio = ratio.clamp(1.0 - clip, 1.0 + clip);
  const torch::Tensor surrogate = torch::min(ratio * advantages, clipped_ratio * advantages);

  const torch::Tensor values = outputs.values.squeeze(1);
  const torch::Tensor returns = returns_.index_select(0, rows);
  torch::Tensor error = (values - returns).square();
  if (const auto range = static_cast<double>(loss.clip_range_vf); range > 0.0) {
    const torch::Tensor old_values = segment_.values.index_select(0, rows);
    error = (old_values + (values - old_values).clamp(-range, range) - returns).square();
  } else if (loss.clip_value) {
    const torch::Tensor old_values = segment_.values.index_select(0, rows);
    error = torch::max(error, (old_values + (values - old_values).clamp(-clip, clip) - returns).square());
  }
  {
    const torch::NoGradGuard no_gradient;
    const torch::Tensor clipped = (clipped_ratio != ratio).to(torch::kFloat32);
    term_sums_.add_(torch::stack({surrogate, error, policy.entropy, ratio - 1.0 - log_ratio, clipped}).mean(1));
  }
  return static_cast<double>(loss.value_coefficient) * error.mean() - surrogate.mean() -
         static_cast<double>(loss.entropy_coefficient) * policy.entropy.mean();
}

void TensorPpo::learn_segment() {
  rollouts_.write_advantages(rollouts_.resident_segment(), setting_.gamma, setting_.gae_lambda,
                             advantages_.data_ptr<float>(), returns_.data_ptr<float>());
  const torch::Tensor rows = shuffled_rows();
  term_sums_ = torch::zeros({5}, gradient_.options());
  for (int update = 0; update < plan_.updates(); ++update) {
    const std::span<const int> part = plan_.part(order_, update, 0);
    descend(loss_of(rows.narrow(0, part.data() - order_.data(), static_cast<std::int64_t>(part.size()))));
  }
}

Diagnostics TensorPpo::diagnostics() const {
  if (!term_sums_.defined()) return {};
  const torch::Tensor means = term_sums_.cpu() / plan_.updates();
  return {.policy_loss = -means[0].item<double>(),
          .value_loss = means[1].item<double>(),
          .entropy = means[2].item<double>(),
          .approximate_kl = means[3].item<double>(),
          .clip_fraction = means[4].item<double>(),
          .explained_variance = explained_variance(returns_, segment_.values)};
}

}  // namespace prl
