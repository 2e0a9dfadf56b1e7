#include "algorithms/normalisation/normalising_learner.hpp"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include "algorithms/forwarding_learner.hpp"
#include "algorithms/normalisation/robust_bounds.hpp"
#include "algorithms/normalisation/running_moments.hpp"
#include "algorithms/normalisation/segment_rewards.hpp"
#include "core/policies/observation_normaliser.hpp"

namespace prl {
namespace {

// In a gradient 0 means no change, so a statistic of 0 is sent as the smallest normal number.
constexpr float kAttachedZero = std::numeric_limits<float>::min();

class NormalisingLearner final : public ForwardingLearner {
 public:
  NormalisingLearner(std::unique_ptr<Learner> learner, const NetworkLayout& layout, const LearnerPlan& plan,
                     float gamma, const SharedParameters* shared, float robust_bound)
      : ForwardingLearner(std::move(learner)),
        buffers_(layout.buffers),
        plan_(plan),
        shared_(shared),
        moments_(layout, gamma, std::max(plan.environments, plan.source_environments)),
        reward_bound_(layout.spec.robust_normalisation ? robust_bound : kNormalisedBound),
        raw_rewards_(layout.spec.normalise_rewards ? area(plan.environments, plan.steps) : 0) {}

  std::span<double> measure(const SegmentView& segment) override {
    // The statistics are read from the parameters, which learners synchronise and checkpoints and policies restore.
    if (!ahead_of_parameters_) {
      std::copy_n(parameters().data() + buffers_.offset, buffers_.size(), moments_.values().data());
    }
    measured_ = true;
    return moments_.measure(segment, plan_.shards.count);
  }

  void ingest(const SegmentView& segment) override {
    if (!measured_) measure(segment);
    measured_ = false;
    if (plan_.statistics_pool != nullptr) {
      moments_.merge_into(*plan_.statistics_pool);
    } else {
      moments_.merge();
    }
    ahead_of_parameters_ = true;
    updates_ = 0;
    if (raw_rewards_.empty()) return inner().ingest(segment);
    // The caller reports returns from the same segment, so it gets the raw rewards back.
    const float scale = moments_.reward_scale();
    for_each_reward(segment, raw_rewards_.data(), [scale, bound = reward_bound_](float& reward, float& raw) {
      raw = std::exchange(reward, std::clamp(reward * scale, -bound, bound));
    });
    inner().ingest(segment);
    for_each_reward(segment, raw_rewards_.data(), [](float& reward, float raw) { reward = raw; });
  }

  void lose_steps(int first, int count) override {
    std::fill_n(moments_.discounted_returns().begin() + first, count, 0.0);
    inner().lose_steps(first, count);
  }

  // The statistics are written by whoever updates their range of the parameters, since nobody reads them then.
  void apply_gradient(ParameterRange range, std::span<const float> gradient, double gradient_square_sum) override {
    const std::size_t border = std::clamp(buffers_.offset, range.begin, range.end);
    if (range.begin < border) inner().apply_gradient({range.begin, border}, gradient, gradient_square_sum);
    const std::size_t end = std::clamp(buffers_.offset + buffers_.size(), range.begin, range.end);
    if (end < range.end) inner().apply_gradient({end, range.end}, gradient, gradient_square_sum);
    if (border == end) return;
    if (!ahead_of_parameters_) return take_attached({border, end}, gradient);
    if (!is_last_update()) return;
    const std::span<const float> values = moments_.values().subspan(border - buffers_.offset, end - border);
    if (shared_ != nullptr) {
      shared_->parameters.store(border, values);
    } else {
      std::copy(values.begin(), values.end(), parameters().data() + border);
    }
  }

  void attach_buffers() override {
    attached_ = is_last_update();
    if (!attached_) return;
    std::replace_copy(moments_.values().begin(), moments_.values().end(), gradient(0).data() + buffers_.offset, 0.0F,
                      kAttachedZero);
  }

  void finish_update() override {
    if (std::exchange(attached_, false)) std::fill_n(gradient(0).data() + buffers_.offset, buffers_.size(), 0.0F);
    if (is_last_update() && !plan_.own_statistics) ahead_of_parameters_ = false;
    ++updates_;
    inner().finish_update();
  }

  // A server or a neighbour has mixed the statistics in the parameters with older ones, or even with the initial ones.
  void take_agreed() override {
    if (plan_.statistics_pool != nullptr && updates_ > 0) {
      std::ranges::copy(moments_.values(), parameters().data() + buffers_.offset);
    }
    inner().take_agreed();
  }

  void add_state(RunState& state) override {
    inner().add_state(state);
    state.add("normalisation statistics", moments_.values());
    state.add_value("statistics ahead of parameters", ahead_of_parameters_);
    const std::span<double> returns = moments_.discounted_returns();
    const auto border = [&](int shard) {
      return returns.size() * static_cast<std::size_t>(shard) / static_cast<std::size_t>(plan_.shards.total);
    };
    const std::size_t first = border(plan_.shards.first);
    const std::size_t end = border(plan_.shards.first + plan_.shards.count);
    state.add_piece("discounted returns", returns.subspan(first, end - first), first, returns.size());
  }

 private:
  bool is_last_update() const { return updates_ + 1 == updates_due(); }

  // A parameter server's learner sees no segments, so it takes the statistics that workers attach to gradients.
  void take_attached(ParameterRange range, std::span<const float> gradient) {
    for (std::size_t i = range.begin; i < range.end; ++i) {
      if (gradient[i] != 0.0F) parameters()[i] = gradient[i] == kAttachedZero ? 0.0F : gradient[i];
    }
  }

  BufferLayout buffers_;
  LearnerPlan plan_;
  const SharedParameters* shared_;
  RunningMoments moments_;
  float reward_bound_;
  std::vector<float> raw_rewards_;  // empty if rewards are not normalised
  long updates_ = 0;                // updates since the last segment
  bool measured_ = false;
  bool attached_ = false;
  // Whether moments_ has samples that the parameters lack. It stays set over rounds without an update.
  bool ahead_of_parameters_ = false;
};

}  // namespace

std::unique_ptr<Learner> with_normalisation(std::unique_ptr<Learner> learner, const NetworkLayout& layout,
                                            const LearnerPlan& plan, float gamma, const SharedParameters* shared,
                                            bool replays) {
  const float bound = replays ? kReplayedRewardBound : kRobustRewardBound;
  return std::make_unique<NormalisingLearner>(std::move(learner), layout, plan, gamma, shared, bound);
}

}  // namespace prl
