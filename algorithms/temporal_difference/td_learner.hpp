// Q-learning and SARSA from rollouts. The parameters are the table Q, and each transition updates one of its cells:
//
//   Q(s, a) <- (1 - alpha) Q(s, a) + alpha (r + gamma b),   b = 0 after termination, and otherwise
//   Q-learning  b = max of Q(s', a') over the legal a'      SARSA  b = Q(s', a') for the a' that was taken in s'
//
// Transitions are taken step by step, and within a step in the order of the environments, whoever collected them.
//
// Source: Sutton and Barto, "Reinforcement learning: an introduction" (2nd edition, 2018), sections 6.4 and 6.5.
// Deviations: workers act with the table of the round's start. Nobody acts in the final state of a truncated episode,
// so SARSA there takes the mean of Q(s', .) under its policy, as Expected SARSA does (section 6.6).
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "algorithms/tabular/epsilon_schedule.hpp"
#include "algorithms/tabular/step_size.hpp"
#include "algorithms/temporal_difference/td_setting.hpp"
#include "core/learner.hpp"
#include "core/policies/network_layout.hpp"
#include "core/written_parameters.hpp"

namespace prl {

class TdLearner final : public Learner, public WrittenParameters {
 public:
  TdLearner(const NetworkLayout& layout, const TdQLearningSetting& setting, const LearnerPlan& plan,
            LearnerStorage&& storage)
      : TdLearner(layout, setting, plan, storage, /*on_policy=*/false) {}
  TdLearner(const NetworkLayout& layout, const TdSarsaSetting& setting, const LearnerPlan& plan,
            LearnerStorage&& storage)
      : TdLearner(layout, setting, plan, storage, /*on_policy=*/true) {}

  std::span<float> parameters() override { return table_; }
  void ingest(const SegmentView& segment) override;
  void add_state(RunState& state) override;
  const std::vector<std::size_t>* written_parameters() const override { return &written_; }

  // Each transition reads what the one before wrote, so ingest() does all the learning. That pass counts as the round's
  // one update, whose gradient stays zero.
  int updates_due() const override { return 1; }
  std::span<double> joint_statistics() override { return {}; }
  std::span<float> gradient(int /*shard*/) override { return gradient_; }
  void compute_gradient(int /*update*/, int /*shard*/) override {}
  void apply_gradient(ParameterRange /*range*/, std::span<const float> /*gradient*/, double /*square_sum*/) override {}
  void finish_update() override {}
  void finish_round() override {}

 private:
  // SARSA's transition waits for its environment's next action, which may come with the next rollout.
  struct WaitingTransition {
    int pair = 0;
    float reward = 0.0F;
    int next_state = -1;  // negative if nothing waits
  };

  TdLearner(const NetworkLayout& layout, const TdSetting& setting, const LearnerPlan& plan,
            const LearnerStorage& storage, bool on_policy);

  void learn_from_step(const SegmentView& segment, int environment, int t);
  void update(int pair, float reward, double bootstrap);

  NetworkSpec spec_;
  bool on_policy_;
  double gamma_;
  StepSize step_size_;
  EpsilonSchedule epsilon_;
  std::span<float> table_;
  std::span<float> gradient_;
  std::vector<std::uint32_t> visits_;
  std::vector<WaitingTransition> waiting_;  // one for each environment of the run
  std::vector<int> cuts_read_;              // how many of its cut observations each rollout has given
  std::vector<std::size_t> written_;        // the cells that the last ingest() has updated
  std::uint64_t steps_ = 0;
};

}  // namespace prl
