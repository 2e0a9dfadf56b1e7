#include "algorithms/temporal_difference/td_learner.hpp"

#include <algorithm>

#include "algorithms/tabular/cell_access.hpp"
#include "core/policies/table_policy.hpp"

namespace prl {

TdLearner::TdLearner(const NetworkLayout& layout, const TdSetting& setting, const LearnerPlan& plan,
                     const LearnerStorage& storage, bool on_policy)
    : spec_(layout.spec),
      on_policy_(on_policy),
      gamma_(static_cast<double>(setting.gamma)),
      step_size_(parse_step_size(setting.step_size)),
      epsilon_(parse_epsilon(setting.epsilon)),
      table_(storage.parameters),
      gradient_(storage.gradients.at(0)),
      visits_(layout.parameter_count),
      waiting_(static_cast<std::size_t>(std::max(plan.environments, plan.source_environments))),
      cuts_read_(waiting_.size()) {
  // Each step makes one update, and each environment may add one that has waited.
  written_.reserve(area(plan.environments, plan.steps + 1));
}

void TdLearner::ingest(const SegmentView& segment) {
  std::ranges::fill(cuts_read_, 0);
  written_.clear();
  for (int t = 0; t < segment.layout().steps; ++t) {
    for (int environment = 0; environment < segment.count(); ++environment) learn_from_step(segment, environment, t);
  }
}

void TdLearner::learn_from_step(const SegmentView& segment, int environment, int t) {
  const TrajectoryView rollout = segment.trajectory(environment);
  const std::uint8_t end = rollout.ends[t];
  if (end == kAbsent) return;
  const int observation_size = spec_.step_observation_size();
  const auto state = static_cast<int>(rollout.observations[area(t, observation_size)]);
  const int pair = state * spec_.head_size + static_cast<int>(rollout.actions[t]);
  const float reward = rollout.rewards[t];
  ++steps_;

  // After a lost rollout or a restart, the environment may stand elsewhere. The waiting transition is then dropped.
  const int index_in_run = segment.first() + environment;
  WaitingTransition& waiting = waiting_[static_cast<std::size_t>(index_in_run)];
  if (waiting.next_state == state) {
    update(waiting.pair, waiting.reward, static_cast<double>(table_[static_cast<std::size_t>(pair)]));
  }
  waiting = {};

  if ((end & kTerminated) != 0) return update(pair, reward, 0.0);
  const float* next_observation = rollout.observations + area(t + 1, observation_size);
  if (is_cut(rollout.ends, segment.layout().steps, t)) {
    const int cut = cuts_read_[static_cast<std::size_t>(environment)]++;
    next_observation = rollout.cut_observations + area(cut, observation_size);
  }
  if (on_policy_ && end != kTruncated) {
    waiting = {pair, reward, static_cast<int>(next_observation[0])};
    return;
  }
  const TableRow next(spec_, table_.data(), next_observation);
  if (on_policy_) {
    update(pair, reward, next.expected_value(epsilon_.at(steps_)));
  } else {
    update(pair, reward, static_cast<double>(next.best_value()));
  }
}

void TdLearner::update(int pair, float reward, double bootstrap) {
  const auto cell = static_cast<std::size_t>(pair);
  const double alpha = step_size_(count_visit<PlainCells>(visits_[cell]));
  const double target = static_cast<double>(reward) + gamma_ * bootstrap;
  table_[cell] = static_cast<float>((1.0 - alpha) * static_cast<double>(table_[cell]) + alpha * target);
  written_.push_back(cell);
}

void TdLearner::add_state(RunState& state) {
  state.add("visits", std::span(visits_));
  state.add("waiting transitions", std::span(waiting_));
  state.add_value("learned steps", steps_);
}

}  // namespace prl
