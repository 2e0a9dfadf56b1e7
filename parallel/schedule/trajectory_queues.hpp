// Bounded queues of trajectories from actors to one learner, in shared memory: a ring of slots an actor, written and read
// in place. A full queue makes its actor wait, an empty set of queues the learner; nothing is dropped. The learner takes
// the actors' trajectories in the order of an ExchangeGate, unless a LagGate chooses (arrival_account.hpp). While an
// actor is overdue (share_bound.hpp), the learner takes only that actor's trajectories.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "core/rollouts/segment.hpp"
#include "parallel/schedule/share_bound.hpp"
#include "parallel/transport/doorbell.hpp"
#include "parallel/transport/exchange_gate.hpp"
#include "parallel/transport/shared_region.hpp"

namespace prl {

// What an actor says of its trajectories.
struct TrajectoryNote {
  std::uint64_t version = 0;        // of the parameters that acted
  double collecting_seconds = 0.0;  // acting and stepping, step cost included
  bool charged = true;              // whether the steps cost what was configured
  bool restarted = false;           // the first of an actor in the place of one that died: of new episodes
  double receiving_seconds = 0.0;   // to take the parameters in; 0 where they are read in place
  double sending_seconds = 0.0;     // to take the trajectories in, likewise
  double seconds_in_pause = 0.0;    // for which the learner had been pausing when they were finished
};

class TrajectoryQueues {
 public:
  static std::size_t bytes_for(int actors, int depth, std::size_t slot_bytes);

  // `depth` slots of `slot_bytes` an actor, in `region`, which must outlive this.
  TrajectoryQueues(SharedRegion& region, int actors, int depth, std::size_t slot_bytes, ExchangeOrder order,
                   double min_share = 0.0);

  int actors() const { return static_cast<int>(queues_.size()); }
  std::size_t depth() const { return depth_; }

  // Actor: says that its environments are made. From then on it owes its share of the rollouts.
  void join(int actor) { shares_.join(actor); }
  // Actor: waits for a free slot and returns its bytes, or an empty span once end() was called.
  std::span<std::byte> await_free(int actor, const Waiter& waiter);
  // The same without waiting: empty if there is none.
  std::span<std::byte> free_slot(int actor);
  // Actor, with a free slot: the version to act with in a repeatable order. Empty means the latest.
  std::optional<std::uint64_t> version_due(int actor) const;
  // Actor: counts a rollout as begun, and returns the run's round that it belongs to, from 0.
  std::uint64_t begin_rollout(int actor);
  // Actor: hands over the slot that await_free() returned.
  void put(int actor, const TrajectoryNote& note);
  // Those that an actor has put so far.
  std::uint64_t put_by(int actor) const { return queues_[static_cast<std::size_t>(actor)].put.load(); }
  // For an actor that has died, at whatever moment: what it had put stays, and the next one gets the slot that it was at.
  void recover(int actor);
  // Says that a dead actor gets no successor, so that the learner does not wait for it.
  void close(int actor);
  bool is_closed(int actor) const { return queue_of(actor).closed.load(); }
  bool is_empty(int actor) const { return put_by(actor) == queue_of(actor).released.load(); }
  bool is_full(int actor) const { return put_by(actor) - queue_of(actor).released.load() >= depth_; }
  double last_put_seconds(int actor) const { return queue_of(actor).last_put_seconds.load(); }

  // Learner: waits for the next trajectories in the gate's order. They stay until release().
  struct Taken {
    int actor;
    TrajectoryNote note;
    std::span<std::byte> bytes;
    bool dropped = false;  // the learner sets it if the rollout does not count towards a round
  };
  // Throws what the waiter's watch throws.
  Taken take(const Waiter& waiter);
  // In a repeatable order, the slot's next rollout is to act with `next_version`.
  void release(const Taken& taken, std::uint64_t next_version = 0);

  // Learner: the actor gets no free slot once it has put `total` times. There is no limit before the first call.
  void permit(int actor, std::uint64_t total);
  void permit_all(std::uint64_t total) {
    for (int actor = 0; actor < actors(); ++actor) permit(actor, total);
  }
  std::optional<int> overdue() const { return shares_.overdue(); }
  // Learner: waits for a condition that only put(), recover() or close() can make true.
  template <typename Condition>
  void await_change(const Condition& condition, const Waiter& waiter) {
    shared_.arrived.wait(condition, waiter);
  }
  // Learner: takes the first trajectories in the actor's queue, which must not be empty.
  Taken oldest_of(int actor);

  // Makes every actor's await_free() return.
  void end();

 private:
  struct Slot {
    std::uint64_t arrival = 0;
    TrajectoryNote note;
    std::uint64_t next_version = 0;
  };
  struct alignas(kCacheLineBytes) Queue {
    alignas(kCacheLineBytes) std::atomic<std::uint64_t> put{0};
    std::atomic<double> last_put_seconds{0.0};
    std::atomic<bool> closed{false};
    alignas(kCacheLineBytes) std::atomic<std::uint64_t> released{0};
    std::atomic<std::uint64_t> permitted{~std::uint64_t{0}};
    Doorbell freed;
  };
  struct Shared {
    alignas(kCacheLineBytes) std::atomic<std::uint64_t> arrivals{0};
    std::atomic<std::uint64_t> begun{0};  // rollouts, without the dropped ones
    std::atomic<bool> ended{false};
    Doorbell arrived;
  };

  const Queue& queue_of(int actor) const { return queues_[static_cast<std::size_t>(actor)]; }
  bool may_begin(int actor) const { return !is_full(actor) && put_by(actor) < queue_of(actor).permitted.load(); }
  std::size_t slot_index(int actor, std::uint64_t number) const {
    return static_cast<std::size_t>(actor) * depth_ + static_cast<std::size_t>(number % depth_);
  }
  // The actor whose next trajectories came first; -1 if there are none, or if they must wait for an overdue actor's.
  int first_arrival() const;

  std::size_t depth_;
  std::size_t slot_bytes_;
  std::span<Queue> queues_;
  std::span<Slot> slots_;         // [actors][depth]
  std::span<std::byte> storage_;  // [actors][depth][slot_bytes]
  Shared& shared_;
  std::unique_ptr<ExchangeGate> gate_;
  ShareBound shares_;
};

}  // namespace prl
