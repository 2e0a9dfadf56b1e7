#include "algorithms/tensor/gpu_replay_learner.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace prl {
namespace {

constexpr std::int64_t kFirstSlot = 4;
static_assert(kStepWords <= kFirstSlot);

// New records cross in copies of about this size, at most.
constexpr std::int64_t kWordsOfRecords = 262'144;

int rows_of_shard(const GpuLearnerParts& parts) { return parts.on_host->rows_of(parts.only_gradient_of.value_or(0)); }

}  // namespace

GpuReplayLearner::GpuReplayLearner(const GpuLearnerParts& parts, std::unique_ptr<GpuQueue> own_queue,
                                   const OptimiserSetting& optimiser, int row_numbers, int row_sums)
    : GpuLearner(parts, std::move(own_queue), optimiser, {row_sums, rows_of_shard(parts), 1}),
      on_host_(parts.on_host),
      shard_(parts.only_gradient_of.value_or(0)),
      rows_(rows_of_shard(parts)),
      record_words_(2 * layout().spec.observation_size + layout().spec.action_size() + 2),
      slots_(static_cast<std::size_t>(rows_)),
      records_(room_for_records()),
      first_number_(kFirstSlot + rows_),
      first_record_(first_number_ + rows_ * row_numbers),
      inputs_(torch::zeros({first_record_ + (records_.defined() ? 0 : rows_ * record_words_)}, queue().floats())),
      input_uploads_(queue(), records_.defined() ? CopyPurpose::kControl : CopyPurpose::kTrajectories, inputs_.numel(),
                     2),
      record_uploads_(queue(), CopyPurpose::kTrajectories, std::max(kWordsOfRecords, record_words_), 2),
      statistics_uploads_(queue(), CopyPurpose::kWeights, static_cast<std::int64_t>(layout().buffers.size()) + 1, 1) {}

torch::Tensor GpuReplayLearner::room_for_records() const {
  if (layout().spec.image) return {};
  try {
    return torch::empty({replay().capacity(), record_words_}, queue().floats());
  } catch (const c10::OutOfMemoryError&) {
    return {};
  }
}

void GpuReplayLearner::send_new_records() {
  const long added = records_sent_ ? replay().added() - *records_sent_ : replay().size();
  records_sent_ = replay().added();
  const auto most = static_cast<int>(std::max<std::int64_t>(1, kWordsOfRecords / record_words_));
  for (int left = static_cast<int>(std::min<long>(added, replay().size())); left > 0;) {
    const int first = replay().slot_of_age(left - 1);
    const int count = std::min({left, most, replay().capacity() - first});
    float* const words = record_uploads_.next();
    for (int i = 0; i < count; ++i) replay().copy_record(first + i, words + i * record_words_);
    records_.narrow(0, first, count).view({-1}).copy_(record_uploads_.send(count * record_words_));
    left -= count;
  }
}

void GpuReplayLearner::send_drawn_batch() {
  float* const words = input_uploads_.next();
  describe_step(on_host_->learning_rate(), on_host_->finished_updates(), words);
  on_host_->draw(shard_, slots_, {words + first_number_, words + first_record_});
  send_inputs(words);
}

void GpuReplayLearner::send_batch(std::span<const int> slots) {
  std::ranges::fill(slots_, slots.front());
  std::ranges::copy(slots, slots_.begin());
  send_inputs(input_uploads_.next());
}

void GpuReplayLearner::send_inputs(float* words) {
  std::memcpy(words + kFirstSlot, slots_.data(), slots_.size() * sizeof(int));
  if (records_.defined()) {
    send_new_records();
  } else {
    float* record = words + first_record_;
    for (const int slot : slots_) replay().copy_record(slot, std::exchange(record, record + record_words_));
  }
  inputs_.copy_(input_uploads_.send(inputs_.numel()));
}

void GpuReplayLearner::send_statistics() {
  const BufferLayout& buffers = layout().buffers;
  if (buffers.size() == 0) return;
  const auto size = static_cast<std::int64_t>(buffers.size());
  std::copy_n(parameters().data() + buffers.offset, size, statistics_uploads_.next());
  weights().narrow(0, static_cast<std::int64_t>(buffers.offset), size).copy_(statistics_uploads_.send(size));
}

BatchTensors GpuReplayLearner::batch() const {
  const torch::Tensor slots = inputs_.narrow(0, kFirstSlot, rows_).view(torch::kInt32);
  const torch::Tensor records = records_.defined() ? records_.index_select(0, slots)
                                                   : inputs_.slice(0, first_record_).view({rows_, record_words_});
  const std::int64_t size = layout().spec.observation_size;
  const std::vector<torch::Tensor> columns = records.split_with_sizes({2 * size, layout().spec.action_size(), 1, 1}, 1);
  return {columns[0].unflatten(1, {2, size}).transpose(0, 1), columns[1], columns[2], columns[3]};
}

}  // namespace prl
