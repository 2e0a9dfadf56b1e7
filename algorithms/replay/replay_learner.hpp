// A learner with a replay, as a learner on a GPU sees it (algorithms/tensor/gpu_replay_learner.hpp). That one replaces
// the arithmetic, and leaves the schedule, the random draws and the checkpoint's items to this one.
#pragma once

#include <functional>
#include <span>

#include "algorithms/replay/replay_buffer.hpp"
#include "core/learner.hpp"

namespace prl {

// Writes the temporal-difference errors of the transitions in `slots`, which are at most a batch.
using ErrorFunction = std::function<void(std::span<const int> slots, std::span<float> errors)>;

// Shards are local ones.
class ReplayLearner : public Learner {
 public:
  virtual const ReplayBuffer& replay(int shard) const = 0;
  virtual int rows_of(int shard) const = 0;  // of each batch
  virtual long finished_updates() const = 0;
  virtual float learning_rate() const = 0;

  // Draws the next update's transitions. `numbers` gets what else that needs: SAC's noise for the actions at s and then
  // at s', or the importance weights of a prioritised replay.
  virtual void draw(int shard, std::span<int> slots, std::span<float> numbers) = 0;
  // Takes the place of finish_update() for the only shard. A prioritised replay needs the batch's errors.
  virtual void count_update(std::span<const float> errors) = 0;
  // The given function computes the priorities of new transitions, in place of the learner's own networks.
  virtual void compute_errors_with(const ErrorFunction& /*errors_of*/) {}
};

}  // namespace prl
