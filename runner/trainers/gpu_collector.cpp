#include "runner/trainers/gpu_collector.hpp"

#include <utility>

#include "core/accounting/time_account.hpp"

namespace prl {

GpuCollector::GpuCollector(const CollectionPlan& plan, std::unique_ptr<PolicyRolloutRun> rollouts)
    : rollouts_(std::move(rollouts)) {
  check_plan(plan);
  parameters_ = AlignedBuffer<float>(plan.parameter_count);
  blocks_ = AlignedBuffer<std::byte>(plan.segment_bytes());
  segment_ = SegmentView(plan.layout, blocks_.data(), 0, plan.environments);
}

bool GpuCollector::collect(const std::atomic<bool>& stop) {
  if (stop.load(std::memory_order_relaxed)) return false;
  take_role(ThreadRole::kActor);
  const PartScope transfer(TimePart::kTransfer);
  const double begin = monotonic_seconds();
  kernel_seconds_ = rollouts_->collect(parameters_.data());
  const double collected = monotonic_seconds();
  reassign(TimePart::kEnvironments, kernel_seconds_);
  const TimeMajorSegment& rows = rollouts_->segment();
  const std::size_t state_bytes = area(segment_.count(), segment_.layout().state_bytes);
  if (state_bytes > 0) rollouts_->environments().write_to(segment_);
  const double copied = monotonic_seconds();
  copy_to_blocks(rows, segment_);
  collecting_seconds_ = monotonic_seconds() - begin;
  if (rollouts_->on_device()) {
    ledger_.add_message(Purpose::kWeights, parameters_.size() * sizeof(float));
    ledger_.add_transfer(Purpose::kWeights, collected - begin - kernel_seconds_);
    ledger_.add_message(Purpose::kTrajectories, segment_bytes(rows) + state_bytes);
    ledger_.add_transfer(Purpose::kTrajectories, copied - collected);
  }
  return true;
}

}  // namespace prl
