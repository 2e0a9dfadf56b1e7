// Actors that run freely beside one learner, in threads or forked processes: each acts with the latest parameters that the
// learner has published when it begins a segment, and queues the segment's trajectories. Nobody waits for anybody but at
// a queue that is full or empty, and for an actor that is overdue (share_bound.hpp). The policy that acted may be older
// than the learner's by the time that it learns: the difference, in versions, is the lag (Espeholt et al., "IMPALA"
// (2018), section 3). A plan with a max_lag adds the waits of lag_gate.hpp.
//
// The order of arrivals depends on timing, so a run repeats only in round-robin order (arrival_account.hpp).
//
// An actor whose process dies is replaced (parallel/workers/fork_server.hpp), and the others go on. What it had put is
// learned from; the segment that it was at is lost and its slot is the next one's; the version that it held is let go. The
// one in its place starts new episodes, with random numbers that none before it can have drawn.
//
// What is counted, as the learner sees it, with S bytes of parameters:
//   weights        S for every segment that was begun with another version than the actor's last one; read in place
//   trajectories   an actor's blocks for every segment; read in place
// `transfer_seconds` of the weights is the time to publish them; `waiting_seconds` of the trajectories is the learner's
// wait for a segment.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>

#include "core/actor.hpp"
#include "parallel/collect/collection_plan.hpp"
#include "parallel/collect/collector.hpp"
#include "parallel/schedule/arrival_account.hpp"
#include "parallel/schedule/parameter_versions.hpp"
#include "parallel/schedule/segment_source.hpp"
#include "parallel/schedule/trajectory_queues.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/workers/worker_group.hpp"

namespace prl {

class AsyncActors final : public SegmentSource {
 public:
  // plan.workers actors, none of them the caller; each has plan.environments / plan.workers environments. They start with
  // the first publish(). Throws std::invalid_argument for a plan whose environments are not shared evenly or a depth below
  // 1, std::runtime_error where threads or processes cannot be had.
  AsyncActors(const CollectionPlan& plan, WorkerPlace place, int queue_depth, const ActorFactory& make_actor);

  void await_start(const std::atomic<bool>& stop) override;
  void publish(std::span<const float> parameters) override;
  void open_until(std::uint64_t segments) override { queues_.permit_all(segments); }
  bool take(const std::atomic<bool>& stop, Arrival& arrival) override;
  void release(const Arrival& arrival) override { account_.release(queues_, arrival.taken); }
  void pause(const std::atomic<bool>& stop) override;
  void charge_step_cost(bool charge) override { words_.charge.store(charge); }
  CommunicationLedger& ledger() override { return account_.ledger(); }
  LagGate* lag_gate() override { return account_.lag_gate(); }

  // Of processes; empty for threads.
  std::optional<FaultCounts> faults() const override;

 private:
  // What is left of an actor that dies.
  struct alignas(kCacheLineBytes) Account {
    std::atomic<std::uint32_t> starts{0};  // in the place of one that died
    std::atomic<std::uint64_t> begun{0};   // segments
    std::atomic<std::uint64_t> lost{0};
    std::atomic<bool> ready{false};  // its environments are made
    std::uint64_t put_before = 0;    // the last start
  };
  struct Words {
    std::atomic<bool> end{false};
    std::atomic<bool> charge{true};
    std::atomic<bool> begun{false};
    std::atomic<bool> paused{false};
    std::atomic<double> paused_at_seconds{0.0};
    std::atomic<bool> given_up{false};  // by an actor, whose environment may have failed
    Doorbell begin;                     // for actors, by the learner
    Doorbell rest;                      // for the learner, by actors that are ready or have let go of their parameters
  };

  void run_actor(int actor, const ActorFactory& make_actor);
  // The parameters to act with, once segments may begin.
  ParameterVersions::Held await_parameters(int actor, const Waiter& waiter);
  void release_parameters(int actor);
  Waiter learner_waiter(const std::atomic<bool>& stop);
  bool recover(int actor);
  void tell_to_stop();

  CollectionPlan plan_;
  SharedRegion region_;
  ParameterVersions versions_;
  TrajectoryQueues queues_;
  Words& words_;
  std::span<Account> accounts_;  // by actor
  ArrivalAccount account_;
  CoreShare share_;
  std::unique_ptr<WorkerGroup> actors_;  // numbered from 1; they end before what they use
};

}  // namespace prl
