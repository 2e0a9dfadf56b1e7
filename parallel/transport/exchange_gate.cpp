#include "parallel/transport/exchange_gate.hpp"

#include <span>
#include <utility>

#include "parallel/transport/shared_region.hpp"

namespace prl {
namespace {

const std::atomic<bool> kNeverEnded{false};

class ArrivalGate final : public ExchangeGate {
 public:
  bool repeatable() const override { return false; }
  std::optional<int> whose_turn() const override { return std::nullopt; }
  void await_turn(int /*worker*/, const std::atomic<bool>& /*ended*/, const Waiter& /*waiter*/) override {}
  void pass_turn(int /*worker*/, bool /*last_of_round*/) override {}
  std::optional<std::uint64_t> round_of(int /*worker*/) const override { return std::nullopt; }
  void begin_round(int /*worker*/, std::uint64_t /*round*/) override {}
  std::uint64_t next_segment(int /*worker*/, std::uint64_t /*own*/, std::uint64_t all) const override { return all; }
  std::optional<int> worker_of(std::uint64_t /*segment*/) const override { return std::nullopt; }
};

class RoundRobinGate final : public ExchangeGate {
 public:
  explicit RoundRobinGate(std::size_t workers)
      : region_("the workers' turns", SharedRegion::bytes_for<Seat>(workers)), seats_(region_.carve<Seat>(workers)) {}

  bool repeatable() const override { return true; }
  std::optional<int> whose_turn() const override { return lowest_position(); }

  void await_turn(int worker, const std::atomic<bool>& ended, const Waiter& waiter) override {
    seat(worker).turn_came.wait([&] { return lowest_position() == worker || ended.load(); }, waiter);
  }

  void pass_turn(int worker, bool last_of_round) override {
    const std::uint64_t position = seat(worker).position.load();
    if (last_of_round) {
      begin_round(worker, (position >> kExchangeBits) + 1);
    } else {
      move_to(worker, position + 1);
    }
  }

  std::optional<std::uint64_t> round_of(int worker) const override {
    return seat(worker).position.load() >> kExchangeBits;
  }

  void begin_round(int worker, std::uint64_t round) override { move_to(worker, round << kExchangeBits); }

  std::uint64_t next_segment(int worker, std::uint64_t own, std::uint64_t /*all*/) const override {
    return own * seats_.size() + static_cast<std::uint64_t>(worker);
  }

  std::optional<int> worker_of(std::uint64_t segment) const override {
    return static_cast<int>(segment % seats_.size());
  }

 private:
  static constexpr unsigned kExchangeBits = 32;
  struct Seat {
    std::atomic<std::uint64_t> position{0};  // the round in the high bits, and the exchange in the low ones
    Doorbell turn_came;
  };

  Seat& seat(int worker) const { return seats_[static_cast<std::size_t>(worker)]; }

  // Positions only grow, so a worker that finds its own to be the lowest is right even though others moved meanwhile.
  int lowest_position() const {
    std::size_t first = 0;
    std::uint64_t lowest = seats_[0].position.load();
    for (std::size_t worker = 1; worker < seats_.size(); ++worker) {
      const std::uint64_t position = seats_[worker].position.load();
      if (position >= lowest) continue;
      first = worker;
      lowest = position;
    }
    return static_cast<int>(first);
  }

  void move_to(int worker, std::uint64_t position) {
    seat(worker).position.store(position);
    seat(lowest_position()).turn_came.ring();
  }

  SharedRegion region_;
  std::span<Seat> seats_;
};

}  // namespace

std::unique_ptr<ExchangeGate> make_gate(ExchangeOrder order, int workers) {
  if (order == ExchangeOrder::kArrival) return std::make_unique<ArrivalGate>();
  return std::make_unique<RoundRobinGate>(static_cast<std::size_t>(workers));
}

ExchangeGate& arrival_gate() {
  static ArrivalGate gate;
  return gate;
}

GatePlace::GatePlace() : GatePlace(arrival_gate(), 0, kNeverEnded, {}) {}

GatePlace::GatePlace(ExchangeGate& gate, int worker, const std::atomic<bool>& ended, Waiter waiter)
    : gate_(&gate), worker_(worker), ended_(&ended), waiter_(std::move(waiter)) {
  // Nobody rings when the run ends or a worker dies. A waiter with a watch wakes often enough to notice both.
  if (!waiter_.watch) waiter_.watch = [] {};
}

}  // namespace prl
