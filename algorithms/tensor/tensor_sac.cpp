#include "algorithms/tensor/tensor_sac.hpp"

#include <torch/torch.h>

#include <array>
#include <cmath>
#include <cstdint>
#include <numbers>
#include <vector>

#include "algorithms/sac/sac.hpp"
#include "algorithms/tensor/network_device.hpp"
#include "algorithms/tensor/packed_columns.hpp"
#include "algorithms/tensor/tensor_mlp.hpp"
#include "algorithms/tensor/tensor_optimiser.hpp"
#include "core/policies/action_distribution.hpp"
#include "core/policies/squashed_policy.hpp"

namespace prl {
namespace {

using TwinCritics = std::array<TensorMlp, 2>;

TwinCritics critics_on(const NetworkLayout& layout, const torch::Tensor& parameters, const torch::Tensor& gradient) {
  return {TensorMlp(layout.critics.at(0), layout.spec.activation, parameters, gradient),
          TensorMlp(layout.critics.at(1), layout.spec.activation, parameters, gradient)};
}

torch::Tensor smaller_value(const TwinCritics& critics, const torch::Tensor& observations,
                            const torch::Tensor& actions) {
  const torch::Tensor inputs = torch::cat({observations, actions}, 1);
  const torch::Tensor first = critics[0].forward(inputs);
  const torch::Tensor second = critics[1].forward(inputs);
  return torch::where(second < first, second, first);
}

class AutogradSac final : public TensorSac {
 public:
  AutogradSac(const NetworkLayout& layout, const SacSetting& setting, int rows)
      : setting_(setting),
        first_target_(static_cast<std::int64_t>(layout.acting_count)),
        temperature_offset_(static_cast<std::int64_t>(layout.log_temperature_offset)),
        parameters_(torch::zeros({static_cast<std::int64_t>(layout.parameter_count)},
                                 torch::dtype(torch::kFloat32).device(NetworkDevice(layout).device()))),
        targets_(torch::zeros_like(parameters_)),
        gradient_(torch::zeros_like(parameters_)),
        sums_(torch::zeros({3}, parameters_.options())),
        batch_(columns_of(layout.spec, rows, parameters_.device())),
        policy_({layout.stacks.front(), layout.policy_head}, layout.spec.activation, parameters_, gradient_),
        critics_(critics_on(layout, parameters_, gradient_)),
        constant_critics_(critics_on(layout, parameters_, {})),
        target_critics_(critics_on(layout, targets_, {})),
        optimiser_(parameters_, {OptimiserKind::kAdam, setting.learning_rate, false, 0.0F, {}, kSacAdam}, 1) {}

  void load(std::span<const float> parameters, std::span<const float> targets) override {
    NetworkDevice::run([&] {
      counted_copy(CopyPurpose::kWeights, view_of(parameters.data(), parameters_.sizes()), parameters_);
      counted_copy(CopyPurpose::kWeights, view_of(targets.data(), targets_.sizes()), targets_);
    });
  }

  void restore_optimiser(const TensorOptimiserState& from) override {
    NetworkDevice::run([&] { optimiser_.restore_state(from); });
  }

  void compute_gradient(const SacBatch& batch) override {
    NetworkDevice::run([&] {
      batch_.send({batch.observations, batch.next_observations, batch.actions, batch.noise, batch.next_noise,
                   batch.rewards, batch.discounts});
      differentiate();
    });
  }

  void step(float learning_rate) override {
    NetworkDevice::run([&] {
      optimiser_.step(gradient_, learning_rate);
      targets_.slice(0, first_target_).lerp_(parameters_.slice(0, first_target_), static_cast<double>(setting_.tau));
    });
  }

  void copy_gradient(std::span<float> to) const override {
    NetworkDevice::run([&] { copy_out(CopyPurpose::kGradients, gradient_, to.data()); });
  }

  void copy_parameters(std::span<float> to) const override {
    NetworkDevice::run([&] { copy_out(CopyPurpose::kWeights, parameters_, to.data()); });
  }

  void copy_state(std::span<float> targets, TensorOptimiserState& optimiser) const override {
    NetworkDevice::run([&] {
      copy_out(targets_, targets.data());
      optimiser_.copy_state(optimiser);
    });
  }

  void clear_sums() override {
    NetworkDevice::run([&] { sums_.zero_(); });
  }

  SacSums sums() const override {
    std::array<float, 3> sums{};
    NetworkDevice::run([&] { copy_out(sums_, sums.data()); });
    return {static_cast<double>(sums[0]), static_cast<double>(sums[1]), static_cast<double>(sums[2])};
  }

 private:
  enum : std::uint8_t { kObservations, kNextObservations, kActions, kNoise, kNextNoise, kRewards, kDiscounts };

  static PackedColumns columns_of(const NetworkSpec& spec, int rows, torch::Device device) {
    const int actions = spec.head_size;
    return {rows, {spec.observation_size, spec.observation_size, actions, actions, actions, 1, 1}, device};
  }

  struct Sample {
    torch::Tensor actions;    // [rows][actions]
    torch::Tensor log_probs;  // [rows][1]
  };

  // The policy of core/policies/squashed_policy.hpp, with log(1 - tanh(u)^2) = 2 (log 2 - u - softplus(-2 u)).
  Sample sample(const torch::Tensor& observations, const torch::Tensor& noise) const {
    const std::vector<torch::Tensor> heads = policy_.forward(observations).chunk(2, 1);
    const torch::Tensor log_stds = heads[1].clamp(clipped_log_std(-INFINITY), clipped_log_std(INFINITY));
    const torch::Tensor u = heads[0] + log_stds.exp() * noise;
    const torch::Tensor log_densities = -0.5 * noise.square() - log_stds - static_cast<double>(kHalfLogTwoPi);
    const torch::Tensor log_slopes = 2.0 * (std::numbers::ln2 - u - torch::softplus(-2.0 * u));
    return {u.tanh(), (log_densities - log_slopes).sum(1, true)};
  }

  torch::Tensor soft_returns(const torch::Tensor& alpha) const {
    const torch::NoGradGuard no_gradient;
    const Sample next = sample(batch_[kNextObservations], batch_[kNextNoise]);
    const torch::Tensor next_values = smaller_value(target_critics_, batch_[kNextObservations], next.actions);
    return batch_[kRewards] + batch_[kDiscounts] * (next_values - alpha * next.log_probs);
  }

  // Each loss reaches only its own network's parameters, so one backward pass of their sum gives both gradients.
  void differentiate() {
    const double weight = 1.0 / setting_.batch;
    const torch::Tensor alpha =
        static_cast<double>(setting_.temperature) * parameters_.narrow(0, temperature_offset_, 1).exp();
    const torch::Tensor returns = soft_returns(alpha);
    const torch::Tensor inputs = torch::cat({batch_[kObservations], batch_[kActions]}, 1);
    const torch::Tensor errors = torch::cat({critics_[0].forward(inputs), critics_[1].forward(inputs)}, 1) - returns;
    const torch::Tensor critic_loss = 0.5 * weight * errors.square().sum();

    const Sample own = sample(batch_[kObservations], batch_[kNoise]);
    const torch::Tensor values = smaller_value(constant_critics_, batch_[kObservations], own.actions);
    const torch::Tensor policy_loss = weight * (alpha * own.log_probs - values).sum();
    gradient_.zero_();
    (policy_loss + critic_loss).backward();

    const torch::NoGradGuard no_gradient;
    const torch::Tensor entropy = -weight * own.log_probs.sum();
    sums_.add_(torch::stack({policy_loss, critic_loss, entropy}));
    if (!setting_.learn_temperature) return;
    const double target =
        static_cast<double>(setting_.target_entropy) * static_cast<double>(own.actions.numel()) * weight;
    gradient_.narrow(0, temperature_offset_, 1).copy_(entropy - target);
  }

  SacSetting setting_;
  std::int64_t first_target_;
  std::int64_t temperature_offset_;
  torch::Tensor parameters_;
  torch::Tensor targets_;
  torch::Tensor gradient_;
  torch::Tensor sums_;  // in the order of SacSums
  PackedColumns batch_;
  TensorMlp policy_;
  TwinCritics critics_;
  TwinCritics constant_critics_;  // the same weights, for the policy's loss
  TwinCritics target_critics_;
  TensorOptimiser optimiser_;
};

}  // namespace

std::unique_ptr<TensorSac> make_tensor_sac(const NetworkLayout& layout, const SacSetting& setting, int rows) {
  std::unique_ptr<TensorSac> sac;
  NetworkDevice::run([&] { sac = std::make_unique<AutogradSac>(layout, setting, rows); });
  return sac;
}

}  // namespace prl
