// The learner's account of segments that arrive in its queues: which of them count, how far behind their parameters are,
// and what crossed for them. The same wherever the actors are.
//
// In round-robin order the learner takes the actors' rollouts in turn. An actor refills a slot with the version that was
// current when the learner took that slot, so it collects while the learner learns. With W actors, queues of D slots
// and B rollouts for each version, the policy lag grows to W D / B and stays there.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "parallel/collect/collection_plan.hpp"
#include "parallel/schedule/lag_gate.hpp"
#include "parallel/schedule/segment_source.hpp"
#include "parallel/transport/communication.hpp"

namespace prl {

class ArrivalAccount {
 public:
  explicit ArrivalAccount(const CollectionPlan& plan);
  // This one also keeps the plan's max_lag, by a LagGate with these arguments.
  ArrivalAccount(const CollectionPlan& plan, TrajectoryQueues& queues, const ParameterVersions& versions,
                 std::function<void()> wake = {});

  // Takes the next segment that paid the step cost or did not, as `charged` says; others are released and noted as losses
  // of their actor. Throws what the waiter's watch throws.
  void take(TrajectoryQueues& queues, const Waiter& waiter, bool charged, SegmentSource::Arrival& arrival);

  // Counts the segment taken, and completes `arrival`; `published` versions there are so far.
  void count(std::uint64_t published, SegmentSource::Arrival& arrival);

  void release(TrajectoryQueues& queues, const TrajectoryQueues::Taken& taken);

  CommunicationLedger& ledger() { return ledger_; }
  LagGate* lag_gate() { return gate_.get(); }

 private:
  CollectionPlan plan_;
  std::vector<std::uint64_t> last_version_;  // by actor, of its last segment; ~0 before
  std::vector<char> dropped_;                // by actor, whether segments were since its last arrival
  CommunicationLedger ledger_;
  std::unique_ptr<LagGate> gate_;
  std::uint64_t version_at_take_ = 0;
};

// Returns the plan. Throws std::invalid_argument if its environments are not shared evenly or the depth is below 1.
const CollectionPlan& checked_free_plan(const CollectionPlan& plan, int queue_depth);

// The versions that actors in round-robin order may still ask for, and the latest one. It is 0 in the order of arrival.
inline std::size_t versions_kept(const CollectionPlan& plan, int queue_depth) {
  if (plan.order == ExchangeOrder::kArrival) return 0;
  return static_cast<std::size_t>(plan.workers / plan.rollouts_per_version) * static_cast<std::size_t>(queue_depth) + 1;
}

// Of one actor's segment.
inline std::size_t free_segment_bytes(const CollectionPlan& plan) {
  return plan.segment_bytes() / static_cast<std::size_t>(plan.workers);
}

}  // namespace prl
