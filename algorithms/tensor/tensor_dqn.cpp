#include "algorithms/tensor/tensor_dqn.hpp"

#include <torch/torch.h>

#include <cstdint>

#include "algorithms/tensor/network_device.hpp"
#include "algorithms/tensor/packed_columns.hpp"
#include "algorithms/tensor/tensor_optimiser.hpp"

namespace prl {
namespace {

class AutogradDqn final : public TensorDqn {
 public:
  AutogradDqn(const NetworkLayout& layout, const DqnSetting& setting)
      : layout_(layout),
        setting_(setting.loss),
        weight_count_(static_cast<std::int64_t>(layout.buffers.offset)),
        parameters_(torch::zeros({static_cast<std::int64_t>(layout.parameter_count)},
                                 torch::dtype(torch::kFloat32).device(NetworkDevice(layout).device()))),
        target_parameters_(torch::zeros_like(parameters_)),
        gradient_(torch::zeros_like(parameters_)),
        loss_sum_(torch::zeros({1}, parameters_.options())),
        batch_(columns_of(layout.spec, setting, parameters_.device())),
        online_(layout_, parameters_.const_data_ptr<float>(), parameters_.device()),
        target_(layout_, target_parameters_.const_data_ptr<float>(), parameters_.device()),
        optimiser_(parameters_, {OptimiserKind::kAdam, 0.0F, false, setting.max_gradient_norm, {}, setting.adam}, 1) {
    online_.accumulate_in(gradient_.data_ptr<float>());
  }

  void load(std::span<const float> parameters, std::span<const float> target,
            const TensorOptimiserState& optimiser) override {
    NetworkDevice::run([&] {
      counted_copy(CopyPurpose::kWeights, view_of(parameters.data(), parameters_.sizes()), parameters_);
      counted_copy(CopyPurpose::kWeights, view_of(target.data(), parameters_.sizes()), target_parameters_);
      optimiser_.restore_state(optimiser);
    });
  }

  void compute_errors(const DqnBatch& batch) override {
    const torch::NoGradGuard no_gradient;
    NetworkDevice::run([&] { errors_ = errors_of(batch); });
  }

  void update(const DqnBatch& batch, float learning_rate) override {
    NetworkDevice::run([&] {
      errors_ = errors_of(batch);
      torch::Tensor losses = setting_.loss == TdLoss::kSquared
                                 ? errors_.square()
                                 : torch::huber_loss(errors_, torch::zeros_like(errors_), at::Reduction::None);
      if (batch_[kImportanceWeights].numel() > 0) losses = losses * batch_[kImportanceWeights];
      const torch::Tensor loss = losses.mean();
      gradient_.zero_();
      loss.backward();
      loss_sum_.add_(loss.detach());
      optimiser_.step(gradient_, learning_rate);
    });
  }

  void copy_errors(std::span<float> to) const override {
    NetworkDevice::run([&] { copy_out(CopyPurpose::kControl, errors_.narrow(0, 0, std::ssize(to)), to.data()); });
  }

  void move_target(float weight) override {
    NetworkDevice::run([&] { target_parameters_.lerp_(parameters_, static_cast<double>(weight)); });
  }

  void copy_parameters(std::span<float> to) const override {
    NetworkDevice::run([&] { copy_out(CopyPurpose::kWeights, parameters_.narrow(0, 0, weight_count_), to.data()); });
  }

  void copy_state(std::span<float> target, TensorOptimiserState& optimiser) const override {
    NetworkDevice::run([&] {
      copy_out(target_parameters_.narrow(0, 0, weight_count_), target.data());
      optimiser_.copy_state(optimiser);
    });
  }

  void clear_loss() override {
    NetworkDevice::run([&] { loss_sum_.zero_(); });
  }

  float loss_sum() const override {
    float sum = 0.0F;
    NetworkDevice::run([&] { copy_out(loss_sum_, &sum); });
    return sum;
  }

 private:
  enum : std::uint8_t { kObservations, kNext, kNextForOnline, kActions, kRewards, kDiscounts, kImportanceWeights };

  // Without normalisation both networks see the same next observations, which are then sent once.
  static PackedColumns columns_of(const NetworkSpec& spec, const DqnSetting& setting, torch::Device device) {
    const int size = spec.observation_size;
    const int for_online = setting.loss.double_q && spec.normalise_observations ? size : 0;
    const int weights = setting.replay == ReplayKind::kPrioritised ? 1 : 0;
    return {setting.batch, {size, size, for_online, 1, 1, 1, weights}, device};
  }

  torch::Tensor action_values(const TensorNetwork& network, const torch::Tensor& observations) const {
    if (!setting_.dueling) return network.heads(network.inputs(observations));
    const TensorNetwork::Outputs outputs = network.forward(network.inputs(observations));
    return outputs.values + outputs.heads - outputs.heads.mean(1, true);
  }

  torch::Tensor next_values() const {
    const torch::NoGradGuard no_gradient;
    const torch::Tensor values = action_values(target_, batch_[kNext]);
    if (!setting_.double_q) return values.amax(1, true);
    const torch::Tensor& next = batch_[kNextForOnline].numel() > 0 ? batch_[kNextForOnline] : batch_[kNext];
    return values.gather(1, online_.heads(online_.inputs(next)).argmax(1, true));
  }

  torch::Tensor errors_of(const DqnBatch& batch) {
    batch_.send({batch.observations, batch.next_for_target, batch.next_for_online, batch.actions, batch.rewards,
                 batch.discounts, batch.importance_weights});
    const torch::Tensor targets = torch::addcmul(batch_[kRewards], batch_[kDiscounts], next_values());
    return targets - action_values(online_, batch_[kObservations]).gather(1, batch_[kActions].to(torch::kInt64));
  }

  NetworkLayout layout_;
  DqnLossSetting setting_;
  std::int64_t weight_count_;  // the parameters before the normalisation statistics
  torch::Tensor parameters_;
  torch::Tensor target_parameters_;
  torch::Tensor gradient_;
  torch::Tensor loss_sum_;
  torch::Tensor errors_;
  PackedColumns batch_;
  TensorNetwork online_;
  TensorNetwork target_;
  TensorOptimiser optimiser_;
};

}  // namespace

std::unique_ptr<TensorDqn> make_tensor_dqn(const NetworkLayout& layout, const DqnSetting& setting) {
  std::unique_ptr<TensorDqn> dqn;
  NetworkDevice::run([&] { dqn = std::make_unique<AutogradDqn>(layout, setting); });
  return dqn;
}

}  // namespace prl
