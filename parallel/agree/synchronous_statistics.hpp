// The pool of normalisation statistics (core/statistics_pool.hpp) of synchronous learners. Each member sends its rollout's
// statistics to all others and pools them in member order, so all members' results are bitwise identical.
//
// The pool keeps nothing between rounds: it goes on from the statistics that a learner holds, and that its checkpoint has.
//
// What is counted, for n statistics and P members, a round: 8 n P (P - 1) of control, by the member that sends.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <vector>

#include "core/statistics_pool.hpp"
#include "parallel/agree/all_reduce/piece_exchange.hpp"

namespace prl {

class SynchronousStatistics final : public StatisticsPool {
 public:
  // `transport` must outlive the pool.
  SynchronousStatistics(Transport& transport, std::size_t size)
      : transport_(transport),
        pieces_(transport),
        batches_(static_cast<std::size_t>(transport.size()), std::vector<double>(size)),
        pooled_(size) {}

  // All members call it in the same round. `all` must hold the statistics of the earlier rounds.
  void add(std::span<const double> batch, std::span<float> all) override {
    const auto batch_of = [this](int member) { return std::span(batches_[static_cast<std::size_t>(member)]); };
    std::ranges::copy(batch, batch_of(transport_.rank()).begin());
    pieces_.run([batch](int) { return batch; }, batch_of, Purpose::kControl);
    std::ranges::copy(all, pooled_.begin());
    for (const std::vector<double>& members_batch : batches_) pool_statistics(pooled_, members_batch);
    load(all);
  }

  void load(std::span<float> all) override {
    std::ranges::transform(pooled_, all.begin(), [](double value) { return static_cast<float>(value); });
  }

 private:
  Transport& transport_;
  PieceExchange pieces_;
  std::vector<std::vector<double>> batches_;  // by member
  std::vector<double> pooled_;
};

}  // namespace prl
