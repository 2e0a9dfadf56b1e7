#include "parallel/schedule/share_bound.hpp"

#include <algorithm>
#include <limits>

namespace prl {
namespace {

// A worker's credit is limited, or one that was fast for an hour could be silent for the next seven.
constexpr double kMostPeriodsAhead = 4.0;

}  // namespace

ShareBound::ShareBound(int workers, double min_share)
    : period_(min_share > 0.0 ? workers / min_share : std::numeric_limits<double>::infinity()),
      region_("the workers' shares", SharedRegion::bytes_for<Seat>(static_cast<std::size_t>(workers)) +
                                         SharedRegion::bytes_for<std::atomic<std::uint64_t>>(1)),
      seats_(region_.carve<Seat>(static_cast<std::size_t>(workers))),
      rollouts_(region_.make<std::atomic<std::uint64_t>>(0)) {}

void ShareBound::join(int worker) {
  Seat& own = seat(worker);
  if (own.present.load()) return;
  own.deadline.store(rollouts() + period_ - 1.0);
  own.present.store(true);
}

void ShareBound::count(int worker) {
  Seat& own = seat(worker);
  own.deadline.store(std::min(own.deadline.load() + period_, rollouts() + kMostPeriodsAhead * period_));
  rollouts_.fetch_add(1);
}

std::optional<int> ShareBound::overdue() const {
  std::optional<int> first;
  for (int worker = 0; worker < std::ssize(seats_); ++worker) {
    if (!is_overdue(worker)) continue;
    if (!first || seat(worker).deadline.load() < seat(*first).deadline.load()) first = worker;
  }
  return first;
}

}  // namespace prl
