// The order in which asynchronous workers exchange with what they share (--order).
//
// The order of arrival lets the worker that comes first exchange first.
//
// Round-robin order gives exchange k of worker w in round r the position (r, k, w), and exchanges take place in
// ascending order of their positions. With one exchange a round, the workers follow one another as 0, 1, ..., W - 1, 0.
// Between their exchanges they compute side by side, and what they read no longer depends on their speeds.
//
// Source: Olszewski, Ansel, Amarasinghe, "Kendo: efficient deterministic multithreading in software" (ASPLOS 2009),
// in which the thread with the lowest logical clock has the turn.
//
// Workers that share memory wait at one gate, each in its GatePlace. A central learner or an MPI server keeps a gate to
// itself, and listens only to the worker whose turn it is.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>

#include "parallel/transport/doorbell.hpp"

namespace prl {

enum class ExchangeOrder : std::uint8_t { kArrival, kRoundRobin };

class ExchangeGate {
 public:
  virtual ~ExchangeGate() = default;

  // Whether the order is independent of the workers' speeds. Workers then read shared values only in their turns.
  virtual bool repeatable() const = 0;

  // Empty if any worker may exchange.
  virtual std::optional<int> whose_turn() const = 0;
  // Returns once the worker may exchange or `ended` is set. Throws what the waiter's watch throws.
  virtual void await_turn(int worker, const std::atomic<bool>& ended, const Waiter& waiter) = 0;
  // Ends the worker's turn. After its last exchange of a round, its next one is the first of the next round.
  virtual void pass_turn(int worker, bool last_of_round) = 0;
  // The round, from 0, of the worker's next exchange. Empty if the order has no rounds.
  virtual std::optional<std::uint64_t> round_of(int worker) const = 0;
  // Makes the worker's next exchange the first of `round`. The successor of a dead worker begins in this way.
  virtual void begin_round(int worker, std::uint64_t round) = 0;

  // The number of a worker's next segment among those of all workers, after `own` of its own and `all` in total.
  virtual std::uint64_t next_segment(int worker, std::uint64_t own, std::uint64_t all) const = 0;
  // The worker that has the segment of this number. Empty if any worker may have it.
  virtual std::optional<int> worker_of(std::uint64_t segment) const = 0;
};

// Processes that are forked afterwards share the gate.
std::unique_ptr<ExchangeGate> make_gate(ExchangeOrder order, int workers);

// A gate in the order of arrival. It has no state, so any number of workers can use it.
ExchangeGate& arrival_gate();

// One worker's place at a gate in shared memory.
class GatePlace {
 public:
  // A place that never waits.
  GatePlace();
  // Once `ended` is set, the run is being given up and nobody waits any more. `gate` and `ended` must outlive the place.
  GatePlace(ExchangeGate& gate, int worker, const std::atomic<bool>& ended, Waiter waiter);

  void await_turn() const { gate_->await_turn(worker_, *ended_, waiter_); }
  void pass_turn(bool last_of_round = true) const { gate_->pass_turn(worker_, last_of_round); }

 private:
  ExchangeGate* gate_;
  int worker_;
  const std::atomic<bool>* ended_;
  Waiter waiter_;
};

}  // namespace prl
