// Which episodes reach the time limit in a step, without counting every episode's steps in every step.
//
// An episode's length is the number of all steps taken less that at its beginning. The first step in which any episode can
// reach the limit is known, so the others cost one comparison for all environments together.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/numerics/aligned_buffer.hpp"
#include "core/numerics/loop_hints.hpp"
#include "core/rollouts/episode_end.hpp"

namespace prl {

class TimeLimit {
 public:
  // Of `count` environments, `limit` steps after an episode's beginning. Throws std::bad_alloc.
  TimeLimit(int count, int limit) : limit_(limit), began_(static_cast<std::size_t>(count)) {}

  // An episode of environment i begins after `steps` steps, which grow but for jump().
  void begin(int i, std::uint64_t steps) { began_[static_cast<std::size_t>(i)] = static_cast<std::uint32_t>(steps); }

  // How long the episode of environment i has been going on after `steps` steps.
  std::int32_t elapsed(int i, std::uint64_t steps) const {
    return static_cast<std::int32_t>(static_cast<std::uint32_t>(steps) - began_[static_cast<std::size_t>(i)]);
  }

  // An episode that has been going on for `elapsed` steps.
  void resume(int i, std::uint64_t steps, std::int32_t elapsed) {
    begin(i, steps - static_cast<std::uint64_t>(elapsed));
    due_ = steps;
  }

  // The count of steps jumps; episodes keep their lengths.
  void jump(std::uint64_t from, std::uint64_t to) {
    for (std::uint32_t& began : began_.span()) began += static_cast<std::uint32_t>(to - from);
    due_ = to;
  }

  // False where no episode reaches the limit in the step that is the `steps`-th.
  bool due(std::uint64_t steps) const { return steps >= due_; }

  // Adds kTruncated to the ends [count] of the episodes that are at the limit after `steps` steps. They have to begin
  // anew.
  void apply(std::uint64_t steps, std::uint8_t* ends) {
    const std::uint32_t* began = began_.data();
    const std::uint32_t now = static_cast<std::uint32_t>(steps);
    const std::int32_t limit = limit_;
    const std::size_t count = began_.size();
    std::int32_t longest = 0;  // of those that go on
    PRL_INDEPENDENT_ITERATIONS
    for (std::size_t i = 0; i < count; ++i) {
      const std::int32_t elapsed = static_cast<std::int32_t>(now - began[i]);
      const bool truncated = elapsed >= limit;
      ends[i] = static_cast<std::uint8_t>(ends[i] | static_cast<int>(truncated) * kTruncated);
      const std::int32_t going_on = truncated ? 0 : elapsed;
      longest = longest > going_on ? longest : going_on;
    }
    due_ = steps + static_cast<std::uint64_t>(limit - longest);
  }

 private:
  std::int32_t limit_;
  AlignedBuffer<std::uint32_t> began_;  // modulo 2^32, which differences do not mind
  std::uint64_t due_ = 0;
};

}  // namespace prl
