// The fixed order in which asynchronous workers exchange with what they share (--order round-robin).
//
// Exchange k of worker w in round r has the position (r, k, w), and exchanges take place in ascending order of their
// positions. With one exchange a round, the workers therefore follow one another as 0, 1, ..., W - 1, 0, 1, ...
// Between their exchanges they compute side by side, and what they read no longer depends on their speeds.
//
// Source: Olszewski, Ansel, Amarasinghe, "Kendo: efficient deterministic multithreading in software" (ASPLOS 2009),
// in which the thread with the lowest logical clock has the turn.
//
// Workers that share memory wait for their turns, each in its RotationPlace. A central learner or an MPI server keeps a
// rotation to itself, and listens only to the worker whose turn it is.
#pragma once

#include <atomic>
#include <cstdint>
#include <span>

#include "parallel/transport/doorbell.hpp"
#include "parallel/transport/shared_region.hpp"

namespace prl {

enum class ExchangeOrder : std::uint8_t { kArrival, kRoundRobin };

class Rotation {
 public:
  // Processes that are forked afterwards share the rotation.
  explicit Rotation(int workers);

  int whose_turn() const;
  // The round, from 0, of the worker's next exchange.
  std::uint64_t round_of(int worker) const { return seat(worker).position.load() >> kExchangeBits; }
  // Ends the worker's turn. After its last exchange of a round, its next one is the first of the next round.
  void pass_turn(int worker, bool last_of_round = true);
  // Makes the worker's next exchange the first of `round`. The successor of a dead worker begins in this way.
  void begin_round(int worker, std::uint64_t round) { move_to(worker, round << kExchangeBits); }

 private:
  friend class RotationPlace;
  static constexpr unsigned kExchangeBits = 32;

  struct Seat {
    std::atomic<std::uint64_t> position{0};  // the round in the high bits, and the exchange in the low ones
    Doorbell turn_came;
  };

  Seat& seat(int worker) const { return seats_[static_cast<std::size_t>(worker)]; }
  void move_to(int worker, std::uint64_t position);

  SharedRegion region_;
  std::span<Seat> seats_;
};

// A worker's view of a rotation. Without a rotation it never waits.
class RotationPlace {
 public:
  RotationPlace() = default;
  // Once `ended` is set, the run is being given up and nobody waits any more. `rotation` may be null.
  RotationPlace(Rotation* rotation, int worker, const std::atomic<bool>& ended, Waiter waiter);

  // Throws what the waiter's watch throws.
  void await_turn() const;
  void pass_turn(bool last_of_round = true) const {
    if (rotation_ != nullptr) rotation_->pass_turn(worker_, last_of_round);
  }

 private:
  Rotation* rotation_ = nullptr;
  int worker_ = 0;
  const std::atomic<bool>* ended_ = nullptr;
  Waiter waiter_;
};

}  // namespace prl
