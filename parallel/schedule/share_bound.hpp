// Keeps every living asynchronous worker from falling silent (--min-share).
//
// With W workers and a least share s of an equal one, each worker owes one in every P = W / s rollouts. Its deadline,
// counted in the rollouts of all workers, begins at P - 1 and moves on by P with each rollout of its own. The others
// wait while a deadline is reached. A worker that is k times as slow as the others has one in k (W - 1) + 1 rollouts,
// so it holds nobody back as long as k <= 1 / s.
//
// A worker owes nothing from its death until its successor is ready.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <span>

#include "parallel/transport/shared_region.hpp"

namespace prl {

class ShareBound {
 public:
  // No worker is ever overdue if `min_share` is 0. Processes that are forked afterwards share the bound.
  ShareBound(int workers, double min_share);

  // Says that the worker is ready. It does nothing for a worker that has joined already.
  void join(int worker);
  // Says that the worker has died.
  void leave(int worker) { seat(worker).present.store(false); }
  // Counts a rollout of the worker. Only one caller may count at a time.
  void count(int worker);

  // The worker whose deadline passed first, if any has passed.
  std::optional<int> overdue() const;
  // Whether the worker must wait for another one before it begins a rollout.
  bool holds_back(int worker) const { return !is_overdue(worker) && overdue().has_value(); }

 private:
  struct Seat {
    std::atomic<bool> present{false};
    std::atomic<double> deadline{0.0};
  };

  Seat& seat(int worker) const { return seats_[static_cast<std::size_t>(worker)]; }
  double rollouts() const { return static_cast<double>(rollouts_.load()); }
  bool is_overdue(int worker) const {
    return seat(worker).present.load() && seat(worker).deadline.load() <= rollouts();
  }

  double period_;
  SharedRegion region_;
  std::span<Seat> seats_;
  std::atomic<std::uint64_t>& rollouts_;
};

}  // namespace prl
