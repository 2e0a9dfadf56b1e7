// The policy's half of collecting: chooses actions for a batch of environments and writes their trajectories.
//
// One step t of environment e:  a_t ~ pi(. | s_t; theta), or by action values (core/policies/exploration.hpp),  recorded with s_t,
// log pi(a_t | s_t), V(s_t), then with the reward, how the episode ended, and the bootstrap value where the recursion is
// cut (core/rollouts/segment.hpp). The random numbers of (environment, step) do not depend on which batch the environment is in,
// so recording in one worker or in sixteen gives the same bits.
#pragma once

#include <cstdint>
#include <optional>

#include "core/environment_states.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "core/policies/mlp_policy.hpp"
#include "core/rollouts/segment.hpp"

namespace prl {

class RolloutRecorder {
 public:
  // For the environments [first, first + count) of a run with this seed.
  RolloutRecorder(const NetworkLayout& layout, std::uint64_t seed, int first, int count,
                  const ExplorationSetting& exploration = {});

  // Chooses the actions of step `t` of the segment for `observations` [count][observation_size] and writes
  // observations, actions, log_probs, values, and action values where the segment keeps them. Returns the actions,
  // [count][action_size].
  const float* act(const float* parameters, const float* observations, int t, const SegmentView& out);

  // Writes what the environments answered at step `t`: [count] rewards and ends, and bootstrap values from the final
  // observations of truncated episodes, which are kept where the segment has rows for them. `next_observations` is read
  // at the segment's last step.
  void record(const float* parameters, const float* rewards, const std::uint8_t* ends, const float* final_observations,
              const float* next_observations, int t, const SegmentView& out);

  // The same where the segment ends with step `t` if `last` says so, and only then.
  void record(const float* parameters, const float* rewards, const std::uint8_t* ends, const float* final_observations,
              const float* next_observations, int t, bool last, const SegmentView& out);

  // From now on random numbers are those of that step of the run.
  void continue_at(std::uint64_t step) { step_ = step; }
  // The exploration schedule takes the next segment to begin at that step of the run.
  void schedule_from(std::uint64_t step) { scheduled_from_ = step; }
  // A recurrent policy's state of environment i, [state_size], from which it goes on; with null, of a new episode.
  void set_state(int i, const float* state);
  // Those that a run had kept, if it had.
  void restore_states(const EnvironmentStates& kept);
  // Steps of the run so far.
  std::uint64_t step() const { return step_; }
  // It may be replaced by one with the same results.
  std::unique_ptr<ActingPolicy>& policy() { return policy_; }

 private:
  void write_bootstrap(const float* parameters, const std::uint8_t* ends, const float* final_observations,
                       const float* next_observations, int t, bool last, const SegmentView& out);
  float* state_of(int i) { return states_.data() + area(i, layout_.spec.state_size()); }

  NetworkLayout layout_;
  int count_;
  std::uint64_t step_ = 0;
  std::optional<std::uint64_t> scheduled_from_;
  AlignedBuffer<std::uint32_t> numbers_;  // of the environments in the run
  std::unique_ptr<ActingPolicy> policy_;
  AlignedBuffer<float> chosen_values_;
  AlignedBuffer<float> values_;
  AlignedBuffer<float> actions_;
  AlignedBuffer<float> log_probs_;
  AlignedBuffer<float> cut_observations_;
  AlignedBuffer<int> cut_rows_;
  AlignedBuffer<int> cuts_so_far_;  // of each environment in this segment
  AlignedBuffer<float> states_;     // recurrent ones, before the next step
  AlignedBuffer<float> cut_states_;
};

}  // namespace prl
