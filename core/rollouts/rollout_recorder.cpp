#include "core/rollouts/rollout_recorder.hpp"

#include <algorithm>
#include <numeric>
#include <stdexcept>

#include "core/rollouts/episode_end.hpp"

namespace prl {
namespace {

std::size_t product(int a, int b) { return static_cast<std::size_t>(a) * static_cast<std::size_t>(b); }

// Closes the gaps that reset steps leave among the first `steps` steps of block i, whose last steps are then absent.
void take_out_reset_steps(const SegmentView& segment, int i, int steps) {
  std::uint8_t* const ends = segment.trajectory(i).ends;
  const auto is_reset = [](std::uint8_t end) { return (end & kResetStep) != 0; };
  const auto first = static_cast<int>(std::find_if(ends, ends + steps, is_reset) - ends);
  int kept = first;
  // Ends are the last field with a row a step, so they say what to keep until they move themselves.
  for (const Field& field : segment.layout().fields()) {
    if (field.rows != Rows::kEveryStep) continue;
    std::byte* const rows = segment.block(i) + field.offset;
    kept = first;
    for (int t = first + 1; t < steps; ++t) {
      if (is_reset(ends[t])) continue;
      std::copy_n(rows + product(t, 1) * field.stride, field.stride, rows + product(kept++, 1) * field.stride);
    }
  }
  std::fill(ends + kept, ends + steps, kAbsent);
}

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
      cuts_so_far_(product(count, 1)),
      states_(product(count, layout.spec.state_size())),
      cut_states_(states_.size()) {
  std::iota(numbers_.span().begin(), numbers_.span().end(), static_cast<std::uint32_t>(first));
}

void RolloutRecorder::set_state(int i, const float* state) {
  if (state == nullptr) {
    std::fill_n(state_of(i), layout_.spec.state_size(), 0.0F);
  } else {
    std::copy_n(state, layout_.spec.state_size(), state_of(i));
  }
}

void RolloutRecorder::restore_states(const EnvironmentStates& kept) {
  if (kept.recurrent.empty()) return;
  std::copy_n(kept.recurrent.data() + numbers_[0] * product(layout_.spec.state_size(), 1), states_.size(),
              states_.data());
}

const float* RolloutRecorder::act(const float* parameters, const float* observations, int t, const SegmentView& out) {
  const int observation_size = layout_.spec.step_observation_size();
  const int action_size = layout_.spec.step_action_size();
  const int agents = out.layout().agents;
  float* const chosen_values = out.layout().action_values ? chosen_values_.data() : nullptr;
  if (layout_.spec.recurrent) {
    for (int i = 0; t == 0 && i < count_; ++i) {
      std::copy_n(state_of(i), out.layout().recurrent_size, out.trajectory(i).first_state);
    }
    policy_->use_states(states_.data(), states_.data());
  }
  ObservationBatch batch{observations, numbers_.span(), step_, t};
  if (scheduled_from_) batch.step_of_run = *scheduled_from_ + static_cast<std::uint64_t>(t);
  policy_->act(parameters, batch, {actions_.data(), log_probs_.data(), values_.data(), chosen_values});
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
  for (int i = 0; layout_.spec.recurrent && i < count_; ++i) {
    if (ends[i] != 0) set_state(i, nullptr);
    if (last && out.layout().state_bytes > 0)
      std::copy_n(state_of(i), out.layout().recurrent_size, out.trajectory(i).last_state);
  }
  for (int i = 0; last && layout_.spec.reset_steps && i < count_; ++i) take_out_reset_steps(out, i, t + 1);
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
    std::copy_n(state_of(i), layout_.spec.state_size(), cut_states_.data() + product(cuts, layout_.spec.state_size()));
    cut_rows_[static_cast<std::size_t>(cuts++)] = i;
    if (out.layout().cut_rows == 0) continue;
    const int row = cuts_so_far_[static_cast<std::size_t>(i)]++;
    if (row >= out.layout().cut_rows) {
      throw std::length_error("an environment truncated more often than its segment has room for: see most_cuts()");
    }
    std::copy_n(observation, observation_size, out.trajectory(i).cut_observations + row * observation_size);
  }
  if (cuts == 0) return;
  policy_->use_states(cut_states_.data(), nullptr);
  policy_->values(parameters, cut_observations_.data(), cuts, out.layout().action_values, values_.data());
  for (int c = 0; c < cuts; ++c) {
    out.trajectory(cut_rows_[static_cast<std::size_t>(c)]).bootstrap[t] = values_[static_cast<std::size_t>(c)];
  }
}

}  // namespace prl
