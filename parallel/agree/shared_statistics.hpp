// The pool of normalisation statistics (core/statistics_pool.hpp) in memory that threads or processes share.
#pragma once

#include <algorithm>
#include <utility>

#include "core/statistics_pool.hpp"
#include "parallel/transport/exchange_gate.hpp"
#include "parallel/transport/shared_lock.hpp"
#include "parallel/transport/shared_region.hpp"

namespace prl {

struct SharedStatistics {
  explicit SharedStatistics(std::size_t size)
      : region("normalisation statistics",
               SharedRegion::bytes_for<SharedLock>(1) + SharedRegion::bytes_for<double>(size)),
        lock(region.make<SharedLock>()),
        values(region.carve<double>(size)) {}

  SharedRegion region;
  SharedLock& lock;
  std::span<double> values;
};

// One learner's access to the pool, which must outlive it.
class SharedStatisticsMember final : public StatisticsPool {
 public:
  SharedStatisticsMember(SharedStatistics& pool, GatePlace place, Waiter waiter)
      : pool_(pool), place_(std::move(place)), waiter_(std::move(waiter)) {}

  void add(std::span<const double> batch, std::span<float> all) override {
    place_.await_turn();
    {
      const SharedLockHold held(pool_.lock, waiter_);
      pool_statistics(pool_.values, batch);
      load(all);
    }
    place_.pass_turn();
  }

  void load(std::span<float> all) override {
    std::ranges::transform(pool_.values, all.begin(), [](double value) { return static_cast<float>(value); });
  }

 private:
  SharedStatistics& pool_;
  GatePlace place_;
  Waiter waiter_;
};

}  // namespace prl
