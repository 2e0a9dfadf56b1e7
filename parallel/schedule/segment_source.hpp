// Where a learner that waits for nobody has its segments from: actors that run freely beside it, be they threads, forked
// processes or MPI ranks. Each acts with the latest parameters that the learner has published when it begins a segment,
// unless they follow a rotation (arrival_account.hpp).
#pragma once

#include <atomic>
#include <optional>
#include <span>

#include "core/rollouts/segment.hpp"
#include "parallel/schedule/trajectory_queues.hpp"
#include "parallel/transport/communication.hpp"
#include "parallel/transport/fault_counts.hpp"

namespace prl {

class LagGate;

class SegmentSource {
 public:
  virtual ~SegmentSource() = default;

  // Waits until the actors have made their environments, or for `stop`. Throws WorkerDied.
  virtual void await_start(const std::atomic<bool>& /*stop*/) {}

  // Hands the parameters to segments that begin from now on. The first call starts the actors.
  virtual void publish(std::span<const float> parameters) = 0;

  // Lets each actor begin no more than `segments` in all. There is no limit before the first call.
  virtual void open_until(std::uint64_t /*segments*/) {}

  // An actor's segment, whose trajectories may be read until release().
  struct Arrival {
    SegmentView trajectories;
    TrajectoryQueues::Taken taken;
    long lag = 0;             // versions published after the one that acted
    bool after_loss = false;  // segments of its actor were dropped since the one before it
  };
  // Waits for the next segment, in order of arrival. Returns false once `stop` is set. Throws WorkerDied.
  virtual bool take(const std::atomic<bool>& stop, Arrival& arrival) = 0;
  virtual void release(const Arrival& arrival) = 0;

  // Waits for the segments that are under way, or for `stop`, and lets none begin before the next take(). Throws WorkerDied.
  virtual void pause(const std::atomic<bool>& stop) = 0;

  // Segments that begin from now on pay the step cost or not; those that began before are dropped,
  // which the next arrival from that actor says.
  virtual void charge_step_cost(bool charge) = 0;

  virtual CommunicationLedger& ledger() = 0;

  // Where actors that end are replaced; empty elsewhere.
  virtual std::optional<FaultCounts> faults() const { return std::nullopt; }

  // Null unless the plan has a max_lag. The gate then chooses the order in which take() returns segments.
  virtual LagGate* lag_gate() { return nullptr; }
};

}  // namespace prl
