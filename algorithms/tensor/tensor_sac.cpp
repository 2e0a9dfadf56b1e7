// SAC on a GPU: the equations of algorithms/sac/sac.hpp and sac_loss.hpp, with the derivatives that sac_loss.cpp has.
//
// An update is one graph, and takes as long as its longest chain of small kernels. So the policy takes s and s' in one
// pass, both critics take (s, a) and (s, pi(s)) in one pass, and all that no derivative waits for is a side branch.
#include <torch/torch.h>

#include <array>
#include <cmath>
#include <cstdint>
#include <numbers>
#include <utility>

#include "algorithms/sac/sac.hpp"
#include "algorithms/tensor/gpu_replay_learner.hpp"
#include "algorithms/tensor/stacked_mlps.hpp"
#include "algorithms/tensor/tensor_normalisation.hpp"
#include "algorithms/tensor/tensor_policy.hpp"
#include "core/policies/action_distribution.hpp"
#include "core/policies/squashed_policy.hpp"

namespace prl {
namespace {

// What each row adds up. The squared errors are those of two critics.
enum : std::uint8_t { kSquaredErrors = 0, kEntropies = 2, kPolicyLosses, kSacSums };

class GpuSac final : public GpuReplayLearner {
 public:
  GpuSac(const SacSetting& setting, const GpuLearnerParts& parts, std::unique_ptr<GpuQueue> own_queue)
      : GpuReplayLearner(parts, std::move(own_queue), {OptimiserKind::kAdam, 0.0F, false, 0.0F, {}, kSacAdam},
                         2 * parts.layout.spec.head_size, kSacSums),
        setting_(setting),
        weight_(1.0 / setting.batch),
        state_size_(layout().spec.observation_size),
        action_size_(layout().spec.head_size),
        target_weights_(torch::zeros_like(weights())),
        policy_inputs_(torch::ones({2, rows(), state_size_ + 1}, queue().floats())),
        critic_inputs_(torch::ones({3, rows(), state_size_ + action_size_ + 1}, queue().floats())),
        policy_(std::array{MlpLayout{layout().stacks.front(), layout().policy_head}}, layout().spec.activation,
                weights(), policy_inputs_.flatten(0, 1)),
        critics_(layout().critics, layout().spec.activation, weights(), critic_inputs_.narrow(0, 0, 2).flatten(0, 1)),
        targets_(layout().critics, layout().spec.activation, target_weights_, critic_inputs_[2]),
        d_heads_(policy_.prepare_backward(rows())[0]),
        d_values_(critics_.prepare_backward(2 * rows())),
        d_error_(torch::full({}, weight_, queue().floats())),
        d_smaller_(torch::eye(2, queue().floats()).mul_(-weight_).view({2, 2, 1, 1})),
        update_(replayed("SAC's update", [this] { learn(); }, {{"target parameters", target_weights_}})) {
    keep("target parameters", of_critics(target_weights_));
  }

 private:
  // Of the actions at s and at s', [2][rows][action_size] each.
  struct Sample {
    torch::Tensor heads;  // the means, and without gSDE the log standard deviations too, before their clipping
    torch::Tensor log_stds;
    torch::Tensor noise;
    torch::Tensor offsets;  // from the means
    torch::Tensor unsquashed;
  };

  void launch(int /*update*/) override {
    send_drawn_batch();
    update_.run();
  }

  void learn() {
    const BatchTensors transitions = batch();
    const torch::Tensor observations = normalised_observations(layout(), weights(), transitions.observations);
    torch::Tensor alpha;
    torch::Tensor d_entropy;  // the policy loss's derivative by a row's -log pi
    queue().fork([&] {
      critic_inputs_.slice(0, 1).narrow(2, 0, state_size_).copy_(observations);
      critic_inputs_[0].narrow(1, 0, state_size_).copy_(observations[0]);
      actions()[0].copy_(transitions.actions);
      alpha = of_temperature(weights()).exp().mul_(setting_.temperature);
      d_entropy = alpha * -weight_;
    });
    const Sample sample = sample_actions(observations);
    queue().join();

    torch::Tensor next_values;
    queue().fork([&] { next_values = targets_.forward().amin(0); });
    const torch::Tensor values = critics_.forward();
    const torch::Tensor policy_values = values.slice(1, rows());
    const torch::Tensor entropies = negative_log_probs(sample);
    torch::Tensor d_policy_values = d_values_.slice(1, rows());
    torch::where_out(d_policy_values, policy_values[1] < policy_values[0], d_smaller_[1], d_smaller_[0]);
    queue().join();

    const torch::Tensor soft_values = next_values.addcmul(alpha, entropies[1]);
    const torch::Tensor errors =
        values.narrow(1, 0, rows()) - transitions.rewards.addcmul(transitions.discounts, soft_values);
    torch::Tensor d_errors = d_values_.narrow(1, 0, rows());
    torch::mul_out(d_errors, errors, d_error_);
    queue().fork([&] { add_sums(errors, entropies[0], policy_values, alpha); });
    critics_.backward(queue(), rows(), flat_gradient());
    const torch::Tensor d_features =
        pass_back_sample(sample, critics_.input_derivatives(rows(), state_size_), d_entropy);
    policy_.backward(queue(), rows(), flat_gradient(), d_features);
    queue().join();

    if (computes_only_gradient()) return;
    optimiser().step(step_words());
    of_critics(target_weights_).lerp_(of_critics(weights()), setting_.tau);
  }

  // The policy of core/policies/squashed_policy.hpp. Its actions go to the critics' inputs.
  Sample sample_actions(const torch::Tensor& observations) {
    policy_inputs_.narrow(2, 0, state_size_).copy_(observations);
    Sample sample;
    sample.heads = policy_.forward().view({2, rows(), -1});
    torch::Tensor means = sample.heads.narrow(2, 0, action_size_);
    if (layout().spec.sde) {
      means = means.clamp(clipped_sde_mean(-INFINITY), clipped_sde_mean(INFINITY));
      sample.log_stds = state_dependent_log_stds(policy_.features()[0], of_log_sigmas(weights())).view_as(means);
    } else {
      sample.log_stds =
          sample.heads.slice(2, action_size_).clamp(clipped_log_std(-INFINITY), clipped_log_std(INFINITY));
    }
    sample.noise = numbers().view({2, rows(), action_size_});
    sample.offsets = sample.log_stds.exp().mul_(sample.noise);
    sample.unsquashed = means + sample.offsets;
    torch::Tensor sampled = actions().slice(0, 1);
    torch::tanh_out(sampled, sample.unsquashed);
    return sample;
  }

  // With log(1 - tanh(u)^2) = 2 log 2 - 2 u + 4 softplus(u, beta = -2). [2][rows][1]
  torch::Tensor negative_log_probs(const Sample& sample) const {
    const torch::Tensor terms = sample.log_stds.add(torch::softplus(sample.unsquashed, -2.0), 4.0);
    terms.sub_(sample.unsquashed, 2.0).addcmul_(sample.noise, sample.noise, 0.5);
    const double constant = static_cast<double>(kHalfLogTwoPi) + 2.0 * std::numbers::ln2;
    return terms.sum(2, true).add_(constant * static_cast<double>(action_size_));
  }

  // d log pi / d u = 2 tanh(u) at constant noise, and d log pi / d log sigma = -1 at constant u.
  // With gSDE, it returns the derivatives by the policy's features.
  torch::Tensor pass_back_sample(const Sample& sample, const torch::Tensor& d_actions,
                                 const torch::Tensor& d_entropy) const {
    const torch::Tensor sampled = actions()[1];
    torch::Tensor d_means = d_heads_.narrow(1, 0, action_size_);
    torch::addcmul_out(d_means, torch::tanh_backward(d_actions, sampled), sampled, d_entropy, -2.0);
    const torch::Tensor d_log_stds = d_entropy.addcmul(d_means, sample.offsets[0]);
    if (layout().spec.sde) {
      torch::hardtanh_backward_out(d_means, d_means, sample.heads[0], clipped_sde_mean(-INFINITY),
                                   clipped_sde_mean(INFINITY));
      return pass_back_deviations(sample.log_stds[0], d_log_stds);
    }
    torch::Tensor d_unclipped = d_heads_.slice(1, action_size_);
    torch::hardtanh_backward_out(d_unclipped, d_log_stds, sample.heads[0].slice(1, action_size_),
                                 clipped_log_std(-INFINITY), clipped_log_std(INFINITY));
    return {};
  }

  // The derivatives of algorithms/networks/policy_deviations.hpp. Writes those by log sigma, and returns the features'.
  torch::Tensor pass_back_deviations(const torch::Tensor& log_stds, const torch::Tensor& d_log_stds) const {
    const torch::Tensor features = policy_.features()[0].narrow(0, 0, rows());
    const torch::Tensor squared_sigmas = (2.0 * of_log_sigmas(weights())).exp_();
    const torch::Tensor over_variances = d_log_stds * (-2.0 * log_stds).exp_();
    of_log_sigmas(flat_gradient()).copy_(features.square().t().mm(over_variances).mul_(squared_sigmas));
    return over_variances.mm(squared_sigmas.t()).mul_(features);
  }

  // Also writes the temperature's gradient.
  void add_sums(const torch::Tensor& errors, const torch::Tensor& entropies, const torch::Tensor& policy_values,
                const torch::Tensor& alpha) const {
    sums().narrow(0, kSquaredErrors, 2).addcmul_(errors, errors);
    sums()[kEntropies].add_(entropies);
    sums()[kPolicyLosses].sub_(policy_values.amin(0).addcmul_(alpha, entropies));
    if (!setting_.learn_temperature) return;
    const double target = static_cast<double>(setting_.target_entropy) * static_cast<double>(action_size_ * rows());
    torch::Tensor derivative = of_temperature(flat_gradient());
    torch::mul_out(derivative, entropies.sum(0).sub_(target), weight_);
  }

  void count_update(bool is_last) override {
    if (is_last) send_statistics();
    on_host().count_update({});
  }

  Diagnostics diagnostics_of(const torch::Tensor& sums_on_host) const override {
    const torch::Tensor means = sums_on_host.mean(1).div_(updates_due());
    const auto* const mean = means.const_data_ptr<double>();
    return {.policy_loss = mean[kPolicyLosses],
            .value_loss = 0.5 * (mean[kSquaredErrors] + mean[kSquaredErrors + 1]),
            .entropy = mean[kEntropies],
            .temperature = on_host().diagnostics().temperature};
  }

  torch::Tensor actions() const { return critic_inputs_.narrow(2, state_size_, action_size_); }
  torch::Tensor of_critics(const torch::Tensor& flat) const {
    return flat.slice(0, static_cast<std::int64_t>(layout().acting_count));
  }
  torch::Tensor of_log_sigmas(const torch::Tensor& flat) const {
    const auto first = static_cast<std::int64_t>(layout().log_std_offset);
    return flat.narrow(0, first, static_cast<std::int64_t>(layout().log_std_count)).view({-1, action_size_});
  }
  torch::Tensor of_temperature(const torch::Tensor& flat) const {
    return flat.narrow(0, static_cast<std::int64_t>(layout().log_temperature_offset), 1);
  }

  SacSetting setting_;
  double weight_;  // of a row in the whole batch
  std::int64_t state_size_;
  std::int64_t action_size_;
  torch::Tensor target_weights_;
  torch::Tensor policy_inputs_;  // s and s'
  torch::Tensor critic_inputs_;  // (s, a), (s, pi(s)) and (s', pi(s'))
  StackedMlps policy_;
  StackedMlps critics_;
  StackedMlps targets_;
  torch::Tensor d_heads_;
  torch::Tensor d_values_;
  torch::Tensor d_error_;    // weight_, on the device
  torch::Tensor d_smaller_;  // [i]: the policy loss's derivatives by both critics, if critic i has the smaller value
  ReplayedWork update_;
};

}  // namespace

std::unique_ptr<Learner> make_gpu_learner(const SacSetting& setting, const GpuLearnerParts& parts,
                                          std::unique_ptr<GpuQueue> queue) {
  return std::make_unique<GpuSac>(setting, parts, std::move(queue));
}

}  // namespace prl
