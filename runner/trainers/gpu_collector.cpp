#include "runner/trainers/gpu_collector.hpp"

#include <utility>

#include "core/accounting/time_account.hpp"

namespace prl {

GpuCollector::GpuCollector(const CollectionPlan& plan, std::unique_ptr<PolicyRolloutRun> rollouts, bool rounds_stay)
    : rollouts_(std::move(rollouts)), rounds_stay_(rounds_stay) {
  check_plan(plan);
  parameters_ = AlignedBuffer<float>(plan.parameter_count);
  const SegmentLayout layout = rounds_stay ? SegmentLayout{.state_bytes = plan.layout.state_bytes} : plan.layout;
  blocks_ = AlignedBuffer<std::byte>(layout.block_bytes() * static_cast<std::size_t>(plan.environments));
  segment_ = SegmentView(layout, blocks_.data(), 0, plan.environments);
}

bool GpuCollector::collect(const std::atomic<bool>& stop) {
  if (stop.load(std::memory_order_relaxed)) return false;
  take_role(ThreadRole::kActor);
  const PartScope transfer(TimePart::kTransfer);
  const double begin = monotonic_seconds();
  kernel_seconds_ = rollouts_->collect(parameters_.data());
  const double collected = monotonic_seconds();
  reassign(TimePart::kEnvironments, kernel_seconds_);
  const TimeMajorSegment* const rows = rounds_stay_ ? nullptr : &rollouts_->segment();
  const std::size_t state_bytes = area(segment_.count(), segment_.layout().state_bytes);
  if (state_bytes > 0) rollouts_->environments().write_to(segment_);
  const double copied = monotonic_seconds();
  if (rows != nullptr) copy_to_blocks(*rows, segment_);
  collecting_seconds_ = monotonic_seconds() - begin;
  if (!rollouts_->on_device()) return true;
  ledger_.add_message(Purpose::kWeights, parameters_.size() * sizeof(float));
  ledger_.add_transfer(Purpose::kWeights, collected - begin - kernel_seconds_);
  if (const std::size_t bytes = state_bytes + (rows != nullptr ? segment_bytes(*rows) : 0); bytes > 0) {
    ledger_.add_message(Purpose::kTrajectories, bytes);
    ledger_.add_transfer(Purpose::kTrajectories, copied - collected);
  }
  return true;
}

EndedEpisodes GpuCollector::ended_episodes(std::span<double> running) {
  const double begin = monotonic_seconds();
  const EndedEpisodes episodes = rollouts_->ended_episodes(running);
  if (!rollouts_->on_device()) return episodes;
  ledger_.add_message(Purpose::kControl, area(segment_.count(), EndedEpisodes::kBytesOfEnvironment));
  ledger_.add_transfer(Purpose::kControl, monotonic_seconds() - begin);
  return episodes;
}

}  // namespace prl
