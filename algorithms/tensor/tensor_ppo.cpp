// PPO on a GPU: the equations of algorithms/ppo/ppo.hpp, ppo_loss.hpp and lag_correction.hpp.
//
// A minibatch's gradient comes from autograd, or from one kernel of prl's (algorithms/ppo/fused_gradient.hpp). Rollouts
// of CPU workers get the CPU's minibatches. The kernels' rollouts are shuffled on the device, in another order.
#include <torch/torch.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "algorithms/ppo/lag_correction.hpp"
#include "algorithms/ppo/minibatch_plan.hpp"
#include "algorithms/tensor/gpu_rollout_learner.hpp"
#include "algorithms/tensor/tensor_policy.hpp"

namespace prl {
namespace {

// A graph has the minibatches of an epoch that are equally large, but no more than this many.
constexpr int kMostMinibatches = 32;

// A graph's inputs are the clip range, its steps, and the rows of its minibatches.
constexpr std::int64_t kFirstStep = 1;
constexpr std::int64_t kFirstRow = 128;
static_assert(kFirstStep + kMostMinibatches * kStepWords <= kFirstRow);

OptimiserSetting optimiser_of(const PpoSetting& setting) {
  return {OptimiserKind::kAdam, setting.learning_rate, setting.anneal_learning_rate, setting.max_gradient_norm, {},
          setting.adam};
}

class GpuPpo final : public GpuRolloutLearner {
 public:
  GpuPpo(const PpoSetting& setting, const GpuLearnerParts& parts, std::unique_ptr<GpuQueue> own_queue)
      : GpuRolloutLearner(parts, std::move(own_queue), optimiser_of(setting), setting.gamma, "round"),
        setting_(setting),
        correction_(plan().on_policy ? LagCorrection::kNone : setting.lag_correction),
        proximal_log_probs_(decouples(correction_) ? torch::zeros_like(segment().log_probs) : segment().log_probs),
        sample_weights_(decouples(correction_) ? torch::zeros_like(segment().log_probs) : torch::Tensor()),
        samples_(plan().environments * plan().steps),
        minibatches_(samples_, setting.minibatch, setting.epochs, 1),
        order_(resident() == nullptr ? area(samples_, setting.epochs) : 0),
        fused_(parts.kernels.gradient),
        inputs_(torch::zeros({kFirstRow + most_rows_of_graph()}, queue().floats())),
        rows_(inputs_.slice(0, kFirstRow).view(torch::kInt32)),
        uploads_(queue(), CopyPurpose::kControl, resident() == nullptr ? inputs_.numel() : kFirstRow, 2),
        preparation_(replayed(
            "PPO's estimate of advantages", [this] { prepare(); }, prepared_for_loss())) {
    if (correction_ != LagCorrection::kNone) require_cut_observations(segment().cut_observations.defined());
    if (fused_ == nullptr) return;
    const auto floats = static_cast<std::int64_t>(partial_sum_floats(layout().parameter_count));
    partial_gradients_ = torch::zeros({fused_->partial_sums(minibatches_.most_rows()), floats}, queue().floats())
                             .narrow(1, 0, weights().numel());
  }

  int updates_due() const override { return minibatches_.updates(); }

 private:
  // Equally large minibatches that follow each other in an epoch.
  struct Group {
    int count = 0;
    int size = 0;
    auto operator<=>(const Group&) const = default;
  };

  std::int64_t most_rows_of_graph() const {
    return std::min<std::int64_t>(samples_, std::int64_t{kMostMinibatches} * minibatches_.most_rows());
  }

  NamedTensors prepared_for_loss() const {
    NamedTensors written = prepared();
    if (!decouples(correction_)) return written;
    written.push_back({"proximal log probabilities", proximal_log_probs_});
    written.push_back({"importance weights", sample_weights_});
    return written;
  }

  void prepare() {
    const torch::NoGradGuard no_gradient;
    normalise();
    if (decouples(correction_)) {
      take_proximal_policy();
    } else if (correction_ == LagCorrection::kValues || lacks_values()) {
      take_own_values(network().values(network().inputs(segment().observations)).squeeze(1));
    }
    estimate_advantages(setting_.gae_lambda);
    note_explained_variance(segment().values);
  }

  void take_proximal_policy() {
    const auto outputs = network().forward(network().inputs(segment().observations));
    take_own_values(outputs.values.squeeze(1));
    const PolicyTerms policy =
        policy_terms(layout().spec.action_kind, outputs.heads, outputs.log_stds, segment().actions);
    proximal_log_probs_.copy_(policy.log_probs);
    const torch::Tensor& behaviour = segment().log_probs;
    if (correction_ == LagCorrection::kBounded) {
      const float bound = LagCorrector::kLargestLogRatio;
      proximal_log_probs_.clamp_(behaviour - bound, behaviour + bound);
    }
    sample_weights_.copy_((proximal_log_probs_ - behaviour).exp().clamp_max(LagCorrector::kLargestWeight));
  }

  void launch(int update) override {
    if (update == 0) {
      preparation_.run();
      launched_ = 0;
    }
    if (update < launched_) return;
    // The first minibatches of an epoch have one row more than the others.
    const int first = update % minibatches_.minibatches();
    const int longer = samples_ % minibatches_.minibatches();
    const int end = first < longer ? longer : minibatches_.minibatches();
    const Group group{std::min(kMostMinibatches, end - first), minibatches_.total_rows(update)};
    const int first_position = first * (samples_ / minibatches_.minibatches()) + std::min(first, longer);
    send_inputs(group, update / minibatches_.minibatches(), first_position);
    if (!graphs_.contains(group)) graphs_.emplace(group, replayed("PPO's epoch", [this, group] { learn_from(group); }));
    graphs_.at(group).run();
    launched_ += group.count;
  }

  void send_inputs(const Group& group, int epoch, int first_position) {
    float* const words = uploads_.next();
    words[0] = setting_.anneal_clip ? annealed(setting_.loss.clip) : setting_.loss.clip;
    for (int ahead = 0; ahead < group.count; ++ahead) describe_update(ahead, words + kFirstStep + ahead * kStepWords);
    const int count = group.count * group.size;
    std::int64_t sent = kFirstRow;
    if (resident() != nullptr) {
      const EpochPart part{plan().seed, static_cast<std::uint64_t>(rounds() * setting_.epochs + epoch),
                           static_cast<std::uint32_t>(first_position), static_cast<std::uint32_t>(count)};
      resident()->write_shuffled_rows(part, rows_.data_ptr<std::int32_t>(), queue().native_stream());
    } else {
      write_rows_of_cpu(epoch, first_position, {reinterpret_cast<std::int32_t*>(words + kFirstRow), area(count, 1)});
      sent += count;
    }
    inputs_.narrow(0, 0, sent).copy_(uploads_.send(sent));
  }

  void write_rows_of_cpu(int epoch, int first_position, std::span<std::int32_t> rows) {
    if (first_position == 0) {
      minibatches_.shuffle_epoch(plan().seed, static_cast<std::uint64_t>(rounds()), 0, epoch, order_);
    }
    const int* sample = order_.data() + area(epoch, samples_) + first_position;
    // The CPU counts an environment's steps one after the other, and the segment a step's environments.
    for (std::int32_t& row : rows) {
      row = *sample % plan().steps * plan().environments + *sample / plan().steps;
      ++sample;
    }
  }

  void learn_from(const Group& group) {
    const torch::Tensor rows = rows_.narrow(0, 0, std::int64_t{group.count} * group.size);
    const torch::Tensor estimates = advantages().index_select(0, rows).view({group.count, group.size});
    // One row has no spread to divide by.
    if (setting_.normalise_advantages && group.size > 1) {
      const auto [deviations, means] = torch::std_mean(estimates, 1, /*unbiased=*/true, /*keepdim=*/true);
      estimates.sub_(means).div_(deviations + 1e-8);
    }
    if (decouples(correction_)) estimates.mul_(sample_weights_.index_select(0, rows).view_as(estimates));
    const torch::Tensor terms = torch::empty({group.count, kPpoTerms, group.size}, queue().floats());
    for (int minibatch = 0; minibatch < group.count; ++minibatch) {
      const torch::Tensor own_rows = rows.view({group.count, group.size})[minibatch];
      if (fused_ != nullptr) {
        differentiate_in_kernel(own_rows, estimates[minibatch], terms[minibatch]);
      } else {
        differentiate(own_rows, estimates[minibatch], terms[minibatch]);
      }
      optimiser().step(inputs_.narrow(0, kFirstStep + minibatch * kStepWords, kStepWords));
    }
    sums().narrow(0, 0, kPpoTerms).add_(terms.mean(2).sum(0));
  }

  // Both write the gradient and the rows' terms.
  void differentiate(const torch::Tensor& rows, const torch::Tensor& estimates, torch::Tensor terms) {
    const PpoLossSetting& loss = setting_.loss;
    const torch::Tensor clip = inputs_[0];
    const auto outputs = network().forward(network().inputs(segment().observations.index_select(0, rows)));
    const PolicyTerms policy = policy_terms(layout().spec.action_kind, outputs.heads, outputs.log_stds,
                                            segment().actions.index_select(0, rows));
    const torch::Tensor log_ratios = policy.log_probs - proximal_log_probs_.index_select(0, rows);
    const torch::Tensor ratios = log_ratios.exp();
    const torch::Tensor clipped_ratios = ratios.detach().clamp(1.0 - clip, 1.0 + clip);
    const torch::Tensor free = ratios * estimates;
    const torch::Tensor held = clipped_ratios * estimates;
    const torch::Tensor policy_losses = -torch::where(free <= held, free, held);
    const torch::Tensor value_losses = value_errors(outputs.values.squeeze(1), rows, clip);
    torch::Tensor losses = policy_losses.add(value_losses, loss.value_coefficient);
    if (loss.entropy_coefficient != 0.0F) losses = losses.sub(policy.entropy, loss.entropy_coefficient);
    network().differentiate(losses.mean(), flat_gradient());

    const torch::NoGradGuard no_gradient;
    const torch::Tensor is_clipped = (clipped_ratios != ratios).to(torch::kFloat32);
    torch::stack_out(terms, {policy_losses, value_losses, policy.entropy, ratios - 1.0 - log_ratios, is_clipped});
  }

  torch::Tensor value_errors(const torch::Tensor& values, const torch::Tensor& rows, const torch::Tensor& clip) const {
    const torch::Tensor targets = returns().index_select(0, rows);
    const auto range = static_cast<double>(setting_.loss.clip_range_vf);
    if (range <= 0.0 && !setting_.loss.clip_value) return (values - targets).square();
    const torch::Tensor old_values = segment().values.index_select(0, rows);
    if (range > 0.0) return (old_values + (values - old_values).clamp(-range, range) - targets).square();
    const torch::Tensor held = old_values + (values - old_values).clamp(-clip, clip);
    return torch::max((values - targets).square(), (held - targets).square());
  }

  void differentiate_in_kernel(const torch::Tensor& rows, const torch::Tensor& estimates, const torch::Tensor& terms) {
    const auto size = static_cast<std::int32_t>(rows.numel());
    TimeMajorSegment samples = segment().view();
    samples.log_probs = proximal_log_probs_.data_ptr<float>();
    fused_->launch({.segment = samples,
                    .returns = returns().const_data_ptr<float>(),
                    .size = size,
                    .rows = rows.const_data_ptr<std::int32_t>(),
                    .advantages = estimates.const_data_ptr<float>(),
                    .parameters = weights().const_data_ptr<float>(),
                    .clip = inputs_.const_data_ptr<float>(),
                    .partial_gradients = partial_gradients_.data_ptr<float>(),
                    .terms = terms.data_ptr<float>()},
                   queue().native_stream());
    torch::Tensor sum = flat_gradient();
    torch::sum_out(sum, partial_gradients_.narrow(0, 0, fused_->partial_sums(size)), 0);
  }

  PpoSetting setting_;
  LagCorrection correction_;
  torch::Tensor proximal_log_probs_;  // the segment's own, unless the loss is decoupled
  torch::Tensor sample_weights_;      // undefined unless the loss is decoupled
  int samples_;
  MinibatchPlan minibatches_;
  std::vector<int> order_;  // of the CPU's shuffles
  FusedPpoGradient* fused_;
  torch::Tensor partial_gradients_;
  torch::Tensor inputs_;
  torch::Tensor rows_;  // a view of those
  Uploads uploads_;
  ReplayedWork preparation_;
  std::map<Group, ReplayedWork> graphs_;
  int launched_ = 0;  // updates of this round
};

}  // namespace

std::unique_ptr<Learner> make_gpu_learner(const PpoSetting& setting, const GpuLearnerParts& parts,
                                          std::unique_ptr<GpuQueue> queue) {
  return std::make_unique<GpuPpo>(setting, parts, std::move(queue));
}

}  // namespace prl
