// Lets a rollout thread that has finished its own environments step some of a slower thread's.
//
// Cores change their speed within a round, so equal shares do not end together. Work stealing evens that out too, but
// its small parts make the policy's batches small. Here the batches stay whole, and only the iterations of a
// simulator's parallel_for() loop move. An iteration steps one environment from its saved state, so the result does
// not depend on who takes it.
//
// A worker writes its loop before it stores `untaken`, and a helper reads the loop only after it has taken an
// iteration. The worker goes on once `unfinished` is 0. Both counters are sequentially consistent.
#pragma once

#include <atomic>
#include <exception>
#include <optional>
#include <vector>

#include "core/process/parallel_for.hpp"
#include "parallel/transport/doorbell.hpp"

namespace prl {

class SharedSteps {
 public:
  SharedSteps(int workers, const Waiter& waiter);

  // Must be called before the workers start a round.
  void begin_round() { collecting_.store(static_cast<int>(loops_.size())); }

  // The worker runs its loops through these threads while it collects.
  LoopThreads* threads_of(int worker) { return &loops_[static_cast<std::size_t>(worker)]; }

  // Says that the worker has finished its own environments, and helps the others until they have too or it has spun
  // for too long. Returns the seconds for which it stepped their environments.
  double finish_and_help(int worker);

 private:
  struct alignas(kCacheLineBytes) Loop final : LoopThreads {
    void divide(int count, IndexedWork work) override;
    // Runs iterations until none is left. The first error is kept for the loop's worker.
    void take_iterations();

    Waiter waiter;
    bool has_run = false;  // in this round
    std::optional<IndexedWork> body;
    std::atomic<int> untaken{0};
    std::atomic<int> unfinished{0};
    std::atomic<bool> has_failed{false};
    std::exception_ptr error;
    Doorbell finished;
  };

  std::vector<Loop> loops_;
  std::atomic<int> collecting_{0};
};

}  // namespace prl
