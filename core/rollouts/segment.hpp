// A rollout segment: T steps of N environments, as one block of bytes an environment.
//
// SegmentLayout::fields() lists what a block holds, one field after the other, rounded up to a cache line. An observation
// has fields of its own (core/rollouts/observation_fields.hpp), and ends are those of core/rollouts/episode_end.hpp.
//
// bootstrap[t] is V(s_{t+1}) of the behaviour policy's parameters where the value recursion is cut at t, that is where
// the episode was truncated (its final observation) or the segment ends; 0 elsewhere and after termination.
//
// cut_observations are the observations that bootstrap values belong to, in the order of time, for rules that want other
// values than the behaviour policy's. Most rules do not: cut_rows is 0 then, and the block as if there was no such part.
//
// chosen_values[t] is Q(s_t, a_t) of the behaviour policy's parameters, for rules that want it of actors that act by action
// values. values and bootstrap are then the greatest action values, max_a Q(s, a). Without, the block is as if there was no
// such part.
//
// first_state is a recurrent policy's state before the segment's first step, and last_state that after its last one, which
// is kept together with kept_state.
//
// kept_state is the environment's state after the segment (VectorEnv::keep), where a checkpoint may be made of it; it comes
// with the trajectories, wherever they were collected. Without checkpoints there is no such part.
//
// restarts say whether the environment began a new episode before this segment because its simulator had crashed, and, in
// the block of a simulator's first environment, how often that was replaced. Only asynchronous runs have them.
//
// Of a round that is cut early (core/rollouts/early_cut.hpp) an environment's last steps are absent; its segment ends with the last
// one that was taken. So are as many as a vector environment has spent on its resets, whose rows are taken out.
//
// Rounds of whole episodes have as many steps as their quota can take; those that were not taken are marked absent in
// ends, and their other fields hold nothing.
//
// A worker's environments are a contiguous range of blocks: it writes them where the learner reads them, or sends them
// as one message that is received in place. A round's trajectories are N * block_bytes().
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "core/numerics/aligned_buffer.hpp"
#include "core/rollouts/episode_end.hpp"
#include "core/rollouts/field.hpp"

namespace prl {

struct SegmentLayout {
  int steps = 0;  // T
  int observation_size = 0;
  int action_size = 0;
  int cut_rows = 0;             // 0, or most_cuts() where cut observations are kept
  bool action_values = false;   // whether chosen values are kept
  bool whole_episodes = false;  // whether steps may be absent
  int state_bytes = 0;          // of an environment's state
  bool notes_restarts = false;
  int agents = 1;          // log_probs are [T][agents]
  int recurrent_size = 0;  // of a recurrent policy's state

  enum Name : std::uint8_t {
    kObservations,
    kActions,
    kLogProbs,
    kValues,
    kRewards,
    kBootstrap,
    kCutObservations,
    kChosenValues,
    kFirstState,
    kLastState,
    kEnds,
    kKeptState,
    kRestarts,
    kFieldCount
  };

  // In the order of Name. Words come before bytes, so nothing needs padding.
  constexpr std::array<Field, kFieldCount> fields() const {
    using enum Dtype;
    using enum Rows;
    std::array<Field, kFieldCount> all = {
        {{"observations", kObservation, {observation_size, 1, 1}},
         {"actions", kFloat32, {action_size, 1, 1}},
         {"log_probs", kFloat32, {agents, 1, 1}},
         {"values", kFloat32, {1, 1, 1}},
         {"rewards", kFloat32, {1, 1, 1}},
         {"bootstrap", kFloat32, {1, 1, 1}},
         {"cut_observations", kObservation, {observation_size, 1, 1}, kEveryCut},
         {"chosen_values", kFloat32, {action_values ? 1 : 0, 1, 1}},
         {"first_state", kFloat32, {recurrent_size, 1, 1}, kOnce},
         {"last_state", kFloat32, {state_bytes > 0 ? recurrent_size : 0, 1, 1}, kOnce},
         {"ends", kUint8, {1, 1, 1}},
         {"kept_state", kUint8, {state_bytes, 1, 1}, kOnce},
         {"restarts", kUint8, {notes_restarts ? 2 : 0, 1, 1}, kOnce}}};
    std::size_t next = 0;
    for (Field& field : all) {
      field.offset = next;
      field.stride = field.row_bytes();
      const int rows = field.rows == kEveryStep ? steps : field.rows == kEveryCut ? cut_rows : 1;
      next += static_cast<std::size_t>(rows) * field.stride;
    }
    return all;
  }

  std::size_t floats() const { return fields()[kEnds].offset / sizeof(float); }
  std::size_t block_bytes() const {
    const Field last = fields().back();
    return round_up_to_cache_line(last.offset + last.stride);
  }
};

// How often the recursion can be cut in a segment of `steps` steps. If nothing but `time_limit` truncates, truncations are
// that far apart, and the segment's end may follow the last one. With 0, any step may truncate.
constexpr int most_cuts(int steps, int time_limit = 0) { return time_limit > 0 ? (steps - 1) / time_limit + 2 : steps; }

// Whether a bootstrap value belongs to step t of a segment of `steps` steps.
constexpr bool is_cut(const std::uint8_t* ends, int steps, int t) {
  return ends[t] == kTruncated || (ends[t] == 0 && (t == steps - 1 || ends[t + 1] == kAbsent));
}

// Pointers into one environment's block; does not own it.
struct TrajectoryView {
  float* observations = nullptr;
  float* actions = nullptr;
  float* log_probs = nullptr;
  float* values = nullptr;
  float* rewards = nullptr;
  float* bootstrap = nullptr;
  float* cut_observations = nullptr;
  float* chosen_values = nullptr;  // null where they are not kept
  std::uint8_t* ends = nullptr;
  std::byte* kept_state = nullptr;
  float* first_state = nullptr;
  float* last_state = nullptr;
};

// Blocks of the environments [first, first + count) of a round; does not own them.
class SegmentView {
 public:
  SegmentView() = default;
  // `blocks`: count * layout.block_bytes() bytes on a cache line, the block of environment `first` at its start.
  SegmentView(const SegmentLayout& layout, std::byte* blocks, int first, int count)
      : layout_(layout), blocks_(blocks), first_(first), count_(count), block_bytes_(layout.block_bytes()) {
    std::ranges::transform(layout.fields(), offsets_.begin(), &Field::offset);
  }

  const SegmentLayout& layout() const { return layout_; }
  int first() const { return first_; }
  int count() const { return count_; }
  std::byte* bytes() const { return blocks_; }
  std::size_t size_bytes() const { return static_cast<std::size_t>(count_) * block_bytes_; }
  std::byte* block(int i) const { return blocks_ + static_cast<std::size_t>(i) * block_bytes_; }

  // The block of environment first() + i.
  TrajectoryView trajectory(int i) const {
    using enum SegmentLayout::Name;
    return {.observations = field<float>(i, kObservations),
            .actions = field<float>(i, kActions),
            .log_probs = field<float>(i, kLogProbs),
            .values = field<float>(i, kValues),
            .rewards = field<float>(i, kRewards),
            .bootstrap = field<float>(i, kBootstrap),
            .cut_observations = field<float>(i, kCutObservations),
            .chosen_values = layout_.action_values ? field<float>(i, kChosenValues) : nullptr,
            .ends = field<std::uint8_t>(i, kEnds),
            .kept_state = field<std::byte>(i, kKeptState),
            .first_state = field<float>(i, kFirstState),
            .last_state = field<float>(i, kLastState)};
  }

  // The part that belongs to environments [from, from + count), counted like first(). It names no workers.
  SegmentView part(int from, int count) const {
    SegmentView view = from_workers({});
    view.blocks_ = block(from - first_);
    view.first_ = from;
    view.count_ = count;
    return view;
  }

  // The same blocks as a batch of equally large rollouts, one from each of `workers`, which must outlive the view.
  // A worker may occur several times, in the order in which it collected.
  SegmentView from_workers(std::span<const int> workers) const {
    SegmentView view = *this;
    view.workers_ = workers;
    return view;
  }
  // Empty unless from_workers() has named them.
  std::span<const int> workers() const { return workers_; }
  // The run's environment whose steps are in trajectory(i).
  int environment(int i) const {
    if (workers_.empty()) return first_ + i;
    const int each = count_ / static_cast<int>(workers_.size());
    return workers_[static_cast<std::size_t>(i / each)] * each + i % each;
  }

  // By the actor of one simulator, for every segment.
  void note_restarts(int replaced) const {
    for (int i = 0; layout_.notes_restarts && i < count_; ++i) {
      restarts(i)[0] = replaced > 0 ? 1 : 0;
      restarts(i)[1] = static_cast<std::uint8_t>(i == 0 ? replaced : 0);
    }
  }
  // Whether trajectory(i) does not continue the environment's last one.
  bool restarted(int i) const { return layout_.notes_restarts && restarts(i)[0] != 0; }
  int simulators_replaced() const {
    int replaced = 0;
    for (int i = 0; layout_.notes_restarts && i < count_; ++i) replaced += restarts(i)[1];
    return replaced;
  }

 private:
  template <typename T>
  T* field(int i, SegmentLayout::Name name) const {
    return reinterpret_cast<T*>(block(i) + offsets_[name]);
  }
  std::uint8_t* restarts(int i) const { return field<std::uint8_t>(i, SegmentLayout::kRestarts); }

  SegmentLayout layout_;
  std::byte* blocks_ = nullptr;
  int first_ = 0;
  int count_ = 0;
  std::span<const int> workers_;
  std::size_t block_bytes_ = 0;
  std::array<std::size_t, SegmentLayout::kFieldCount> offsets_ = {};
};

}  // namespace prl
