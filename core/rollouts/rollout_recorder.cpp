#include "core/rollouts/rollout_recorder.hpp"

#include <algorithm>
#include <numeric>
#include <stdexcept>

#include "core/rollouts/episode_end.hpp"

namespace prl {
namespace {

std::size_t product(int a, int b) { return static_cast<std::size_t>(a) * static_cast<std::size_t>(b); }

}  // namespace

RolloutRecorder::RolloutRecorder(const NetworkLayout& layout, std::uint64_t seed, int first, int count,
                                 const ExplorationSetting& exploration)
    : layout_(layout),
      count_(count),
      numbers_(product(count, 1)),
      policy_(make_policy(layout, seed, count, exploration)),
      chosen_values_(product(count, 1)),
      values_(product(count, 1)),
      actions_(product(count, layout.spec.step_action_size())),
      log_probs_(product(count, std::max(1, layout.spec.agents))),
      cut_observations_(product(count, layout.spec.step_observation_size())),
      cut_rows_(product(count, 1)),
      cuts_so_far_(product(count, 1)) {
  std::iota(numbers_.span().begin(), numbers_.span().end(), static_cast<std::uint32_t>(first));
}

const float* RolloutRecorder::act(const float* parameters, const float* observations, int t, const SegmentView& out) {
  const int observation_size = layout_.spec.step_observation_size();
  const int action_size = layout_.spec.step_action_size();
  const int agents = out.layout().agents;
  float* const chosen_values = out.layout().action_values ? chosen_values_.data() : nullptr;
  policy_->act(parameters, {observations, numbers_.span(), step_, t},
               {actions_.data(), log_probs_.data(), values_.data(), chosen_values});
  for (int i = 0; i < count_; ++i) {
    const TrajectoryView trajectory = out.trajectory(i);
    const float* action = actions_.data() + i * action_size;
    std::copy_n(action, action_size, trajectory.actions + area(t, action_size));
    for (int a = 0; a < agents; ++a) trajectory.log_probs[t * agents + a] = log_probs_[area(i, agents) + area(a, 1)];
    trajectory.values[t] = values_[static_cast<std::size_t>(i)];
    if (chosen_values != nullptr) trajectory.chosen_values[t] = chosen_values[i];
    std::copy_n(observations + i * observation_size, observation_size,
                trajectory.observations + area(t, observation_size));
  }
  ++step_;
  return actions_.data();
}

void RolloutRecorder::record(const float* parameters, const float* rewards, const std::uint8_t* ends,
                             const float* final_observations, const float* next_observations, int t,
                             const SegmentView& out) {
  record(parameters, rewards, ends, final_observations, next_observations, t, t == out.layout().steps - 1, out);
}

void RolloutRecorder::record(const float* parameters, const float* rewards, const std::uint8_t* ends,
                             const float* final_observations, const float* next_observations, int t, bool last,
                             const SegmentView& out) {
  bool any_cut = last;
  if (t == 0) std::fill_n(cuts_so_far_.data(), count_, 0);
  for (int i = 0; i < count_; ++i) {
    const TrajectoryView trajectory = out.trajectory(i);
    trajectory.rewards[t] = rewards[i];
    trajectory.ends[t] = ends[i];
    trajectory.bootstrap[t] = 0.0F;
    any_cut = any_cut || ends[i] == kTruncated;
  }
  if (any_cut) write_bootstrap(parameters, ends, final_observations, next_observations, t, last, out);
}

void RolloutRecorder::write_bootstrap(const float* parameters, const std::uint8_t* ends,
                                      const float* final_observations, const float* next_observations, int t, bool last,
                                      const SegmentView& out) {
  const int observation_size = layout_.spec.step_observation_size();
  int cuts = 0;
  for (int i = 0; i < count_; ++i) {
    const bool truncated = ends[i] == kTruncated;
    const bool segment_ends = last && ends[i] == 0;
    if (!truncated && !segment_ends) continue;
    const float* observation = (truncated ? final_observations : next_observations) + i * observation_size;
    std::copy_n(observation, observation_size, cut_observations_.data() + cuts * observation_size);
    cut_rows_[static_cast<std::size_t>(cuts++)] = i;
    if (out.layout().cut_rows == 0) continue;
    const int row = cuts_so_far_[static_cast<std::size_t>(i)]++;
    if (row >= out.layout().cut_rows) {
      throw std::length_error("an environment truncated more often than its segment has room for: see most_cuts()");
    }
    std::copy_n(observation, observation_size, out.trajectory(i).cut_observations + row * observation_size);
  }
  if (cuts == 0) return;
  policy_->values(parameters, cut_observations_.data(), cuts, out.layout().action_values, values_.data());
  for (int c = 0; c < cuts; ++c) {
    out.trajectory(cut_rows_[static_cast<std::size_t>(c)]).bootstrap[t] = values_[static_cast<std::size_t>(c)];
  }
}

}  // namespace prl
