// Additions, draws and new priorities of a full replay, with transitions of CartPole-v1's size.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "algorithms/replay/prioritised_replay.hpp"
#include "algorithms/replay/replay_buffer.hpp"

namespace prl {

inline NetworkSpec cartpole_spec() {
  NetworkSpec spec;
  spec.observation_size = 4;
  spec.head_size = 2;
  spec.action_kind = ActionKind::kDiscrete;
  return spec;
}

struct DrawnBatch {
  explicit DrawnBatch(int size) : slots(size), weights(size), rows(cartpole_spec(), size) {}

  std::vector<int> slots;
  std::vector<float> weights;
  TransitionColumns rows;
  std::uint64_t draws = 0;
};

class FullReplay {
 public:
  FullReplay(int capacity, bool prioritised) : replay_(cartpole_spec(), capacity) {
    if (prioritised) priorities_.emplace(capacity, kAlpha);
    for (int i = 0; i < capacity; ++i) add();
  }

  void add() {
    const int slot = replay_.add({observation_.data(), &action_, 1.0F, 0.99F, observation_.data()});
    if (priorities_) priorities_->set_priority(slot, rng_.uniform<float>(0.01F, 1.0F));
  }

  void sample(DrawnBatch& batch) {
    Rng rng(kSeed, RandomPurpose::kReplay, 0, batch.draws++);
    if (priorities_) {
      priorities_->sample(rng, batch.slots);
      priorities_->importance_weights(batch.slots, kBeta, batch.weights);
    } else {
      sample_uniformly(replay_.size(), rng, batch.slots);
    }
    replay_.gather(batch.slots, batch.rows);
  }

  void feed_back(std::span<const int> slots) {
    if (!priorities_) return;
    PrioritisedReplay& priorities = *priorities_;
    for (const int slot : slots) priorities.set_priority(slot, rng_.uniform<float>(0.01F, 1.0F));
  }

  int capacity() const { return replay_.capacity(); }
  bool prioritised() const { return priorities_.has_value(); }

 private:
  static constexpr std::uint64_t kSeed = 1;
  static constexpr float kAlpha = 0.6F;
  static constexpr float kBeta = 0.4F;

  ReplayBuffer replay_;
  std::optional<PrioritisedReplay> priorities_;
  std::array<float, 4> observation_{0.5F, 0.5F, 0.5F, 0.5F};
  float action_ = 1.0F;
  Rng rng_{kSeed, RandomPurpose::kShuffle, 0, 0};
};

}  // namespace prl
