// DQN on a GPU: the equations of algorithms/dqn/dqn.hpp and dqn_loss.hpp, derived by autograd. An update is one graph.
//
// Priorities stay on the host, so with a prioritised replay it waits for the errors of every update.
#include <torch/torch.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "algorithms/tensor/gpu_replay_learner.hpp"
#include "algorithms/tensor/tensor_network.hpp"
#include "algorithms/tensor/tensor_normalisation.hpp"

namespace prl {
namespace {

OptimiserSetting optimiser_of(const DqnSetting& setting) {
  return {OptimiserKind::kAdam, setting.learning_rate, false, setting.max_gradient_norm, {}, setting.adam};
}

bool is_prioritised(const DqnSetting& setting) { return setting.replay == ReplayKind::kPrioritised; }

class GpuDqn final : public GpuReplayLearner {
 public:
  GpuDqn(const DqnSetting& setting, const GpuLearnerParts& parts, std::unique_ptr<GpuQueue> own_queue)
      : GpuReplayLearner(parts, std::move(own_queue), optimiser_of(setting), is_prioritised(setting) ? 1 : 0, 1),
        setting_(setting),
        target_weights_(torch::zeros_like(weights())),
        errors_(torch::zeros({rows()}, queue().floats())),
        error_download_(queue().add_transfer(CopyPurpose::kControl, rows())),
        online_(layout(), weights().const_data_ptr<float>(), queue().device()),
        target_(layout(), target_weights_.const_data_ptr<float>(), queue().device()),
        update_(replayed("DQN's update", [this] { learn(); }, {{"errors", errors_}})) {
    keep("target parameters", target_weights_);
    on_host().compute_errors_with([this](auto slots, auto errors) { write_errors(slots, errors); });
  }

 private:
  void launch(int /*update*/) override {
    send_drawn_batch();
    update_.run();
  }

  void learn() {
    const torch::Tensor errors = errors_of(batch());
    torch::Tensor losses = setting_.loss.loss == TdLoss::kSquared
                               ? errors.square()
                               : torch::huber_loss(errors, torch::zeros_like(errors), at::Reduction::None);
    if (is_prioritised(setting_)) losses = losses * numbers().unsqueeze(1);
    online_.differentiate(losses.mean(), flat_gradient());

    const torch::NoGradGuard no_gradient;
    optimiser().step(step_words());
    sums()[0].add_(losses);
    if (is_prioritised(setting_)) errors_.copy_(errors.squeeze(1));
  }

  // y - Q(s, a), [rows][1]
  torch::Tensor errors_of(const BatchTensors& transitions) {
    torch::Tensor targets;
    queue().fork([&] {
      const torch::NoGradGuard no_gradient;
      targets = torch::addcmul(transitions.rewards, transitions.discounts, next_values(transitions.observations[1]));
    });
    const torch::Tensor values = action_values(online_, weights(), transitions.observations[0]);
    const torch::Tensor chosen = values.gather(1, transitions.actions.to(torch::kInt64));
    queue().join();
    return targets - chosen;
  }

  torch::Tensor next_values(const torch::Tensor& observations) const {
    const torch::Tensor values = action_values(target_, target_weights_, observations);
    if (!setting_.loss.double_q) return values.amax(1, true);
    const torch::Tensor inputs = online_.inputs(normalised_observations(layout(), weights(), observations));
    return values.gather(1, online_.heads(inputs).argmax(1, true));
  }

  // Each network has statistics of its own.
  torch::Tensor action_values(const TensorNetwork& network, const torch::Tensor& its_weights,
                              const torch::Tensor& observations) const {
    const torch::Tensor inputs = network.inputs(normalised_observations(layout(), its_weights, observations));
    if (!setting_.loss.dueling) return network.heads(inputs);
    const TensorNetwork::Outputs outputs = network.forward(inputs);
    return outputs.values + outputs.heads - outputs.heads.mean(1, true);
  }

  void write_errors(std::span<const int> slots, std::span<float> errors) {
    const torch::NoGradGuard no_gradient;
    load_state();
    send_batch(slots);
    errors_.copy_(errors_of(batch()).squeeze(1));
    std::ranges::copy(queue().download(errors_.narrow(0, 0, std::ssize(errors)), error_download_), errors.begin());
  }

  void count_update(bool is_last) override {
    if (is_last) send_statistics();
    std::span<const float> errors;
    if (is_prioritised(setting_)) errors = queue().download(errors_, error_download_);
    on_host().count_update(errors);
    if (moves_target(setting_, on_host().finished_updates())) target_weights_.lerp_(weights(), target_weight(setting_));
  }

  Diagnostics diagnostics_of(const torch::Tensor& sums_on_host) const override {
    return {.value_loss = sums_on_host.mean().item<double>() / updates_due()};
  }

  DqnSetting setting_;
  torch::Tensor target_weights_;
  torch::Tensor errors_;
  GpuQueue::Transfer& error_download_;
  TensorNetwork online_;
  TensorNetwork target_;
  ReplayedWork update_;
};

}  // namespace

std::unique_ptr<Learner> make_gpu_learner(const DqnSetting& setting, const GpuLearnerParts& parts,
                                          std::unique_ptr<GpuQueue> queue) {
  return std::make_unique<GpuDqn>(setting, parts, std::move(queue));
}

}  // namespace prl
