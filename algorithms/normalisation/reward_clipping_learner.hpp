// A learner that sees clipped rewards, while the run reports raw scores.
//
//   r' = clip(r, -1, 1)
//
// Source: Mnih et al., "Human-level control through deep reinforcement learning" (Nature 518, 2015), methods.
#pragma once

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "algorithms/forwarding_learner.hpp"
#include "algorithms/normalisation/segment_rewards.hpp"

namespace prl {

class RewardClippingLearner final : public ForwardingLearner {
 public:
  RewardClippingLearner(std::unique_ptr<Learner> learner, const LearnerPlan& plan)
      : ForwardingLearner(std::move(learner)), raw_(area(plan.environments, plan.steps)) {}

  std::span<double> measure(const SegmentView& segment) override {
    clip(segment);
    const std::span<double> sums = inner().measure(segment);
    restore(segment);
    return sums;
  }

  void ingest(const SegmentView& segment) override {
    clip(segment);
    inner().ingest(segment);
    restore(segment);
  }

  void lose_steps(int first, int count) override { inner().lose_steps(first, count); }

 private:
  void clip(const SegmentView& segment) {
    for_each_reward(segment, raw_.data(),
                    [](float& reward, float& raw) { raw = std::exchange(reward, std::clamp(reward, -1.0F, 1.0F)); });
  }

  // The caller reports returns from the same segment.
  void restore(const SegmentView& segment) {
    for_each_reward(segment, raw_.data(), [](float& reward, float raw) { reward = raw; });
  }

  std::vector<float> raw_;
};

}  // namespace prl
