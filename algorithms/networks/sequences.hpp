// Which rows of a batch follow each other in time, for a recurrent network. A sequence is one environment's rollout.
#pragma once

#include <cstdint>
#include <vector>

#include "core/policies/network_layout.hpp"
#include "core/rollouts/segment.hpp"

namespace prl {

// Nothing is allocated after construction.
class Sequences {
 public:
  // Reserves room for `most` sequences of `steps` steps if the network is recurrent.
  Sequences(const NetworkSpec& spec, int most, int steps) : state_size_(spec.state_size()) {
    if (!spec.recurrent) return;
    begins_.reserve(area(most + 1, 1));
    ends_.reserve(area(most, steps));
    states_.reserve(area(most, state_size_));
  }

  void clear() {
    begins_.resize(1);
    ends_.clear();
    states_.clear();
  }
  // Appends the trajectory's first `steps` steps as a new sequence.
  void add(const TrajectoryView& trajectory, int steps) { add(trajectory.first_state, trajectory.ends, steps); }
  void add(const Sequences& other, int sequence) {
    add(other.first_state(sequence), other.ends_.data() + other.begin(sequence), other.length(sequence));
  }
  void add(const float* first_state, const std::uint8_t* ends, int steps) {
    states_.insert(states_.end(), first_state, first_state + state_size_);
    ends_.insert(ends_.end(), ends, ends + steps);
    begins_.push_back(static_cast<int>(ends_.size()));
  }

  int count() const { return static_cast<int>(begins_.size()) - 1; }
  // The index of the sequence's first row.
  int begin(int sequence) const { return begins_[area(sequence, 1)]; }
  int length(int sequence) const { return begin(sequence + 1) - begin(sequence); }
  // The actor's recurrent state before the sequence's first row, [state_size].
  const float* first_state(int sequence) const { return states_.data() + area(sequence, state_size_); }
  // Whether an episode ends with that row, so that the next one starts from a state of zeros.
  bool ends_episode(int row) const { return ends_[area(row, 1)] != 0; }

 private:
  int state_size_;
  std::vector<int> begins_ = {0};
  std::vector<std::uint8_t> ends_;
  std::vector<float> states_;
};

}  // namespace prl
