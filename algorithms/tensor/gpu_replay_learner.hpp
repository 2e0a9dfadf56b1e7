// The GPU's learner of off-policy algorithms, which has the replay on the device.
//
// The CPU's learner assembles the transitions and draws the batches (algorithms/replay/replay_learner.hpp), so both learn
// from the same ones. Each transition crosses once. An update then needs only its slots and a few numbers, which the host
// draws and sends while the device works on the update before.
//
// A replay of images stays on the host, which stores each frame once, and so does one that the device has no room for.
// Every batch then crosses, beside the update before it.
#pragma once

#include <torch/torch.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "algorithms/tensor/gpu_learner.hpp"

namespace prl {

// Views of a batch's records.
struct BatchTensors {
  torch::Tensor observations;  // [2][rows][observation_size]: s, and then s'
  torch::Tensor actions;       // [rows][action_size]
  torch::Tensor rewards;       // [rows][1]
  torch::Tensor discounts;     // [rows][1]
};

class GpuReplayLearner : public GpuLearner {
 public:
  void lose_steps(int first, int count) final { on_host_->lose_steps(first, count); }
  int updates_due() const final { return on_host_->updates_due(); }
  void finish_round() final { on_host_->finish_round(); }
  void pass_to_round(long finished) final { on_host_->pass_to_round(finished); }
  std::optional<ReplayCounts> replay_counts() const final { return on_host_->replay_counts(); }

 protected:
  // For each row of a batch, ReplayLearner::draw() writes `row_numbers`, and the diagnostics have `row_sums`.
  GpuReplayLearner(const GpuLearnerParts& parts, std::unique_ptr<GpuQueue> queue, const OptimiserSetting& optimiser,
                   int row_numbers, int row_sums);

  void take(const SegmentView& segment) final { on_host_->ingest(segment); }
  void add_host_state(RunState& state) final { on_host_->add_state(state); }

  // Each gives the device the next batch. The second fills it up with the first of `slots`.
  void send_drawn_batch();
  void send_batch(std::span<const int> slots);
  // The CPU's wrapper writes new statistics of normalisation with a round's last update.
  void send_statistics();

  // The functions below may be called in replayed work.
  BatchTensors batch() const;
  torch::Tensor step_words() const { return inputs_.narrow(0, 0, kStepWords); }
  torch::Tensor numbers() const { return inputs_.slice(0, first_number_, first_record_); }

  ReplayLearner& on_host() const { return *on_host_; }
  std::int64_t rows() const { return rows_; }

 private:
  const ReplayBuffer& replay() const { return on_host_->replay(shard_); }
  torch::Tensor room_for_records() const;
  void send_new_records();
  void send_inputs(float* words);

  std::shared_ptr<ReplayLearner> on_host_;
  int shard_;
  std::int64_t rows_;
  std::int64_t record_words_;
  std::vector<int> slots_;
  torch::Tensor records_;             // [capacity][record_words_]; undefined if the replay stays on the host
  std::optional<long> records_sent_;  // ReplayBuffer::added() as of the last time
  // An update's inputs are its step, its slots, its numbers, and the records if they come from the host.
  std::int64_t first_number_;
  std::int64_t first_record_;
  torch::Tensor inputs_;
  Uploads input_uploads_;
  Uploads record_uploads_;
  Uploads statistics_uploads_;
};

}  // namespace prl
