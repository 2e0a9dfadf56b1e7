#include "runner/trainers/pause_charge.hpp"

#include <algorithm>
#include <cstddef>

namespace prl {

PauseCharge::PauseCharge(int workers, int cores, double min_share)
    : paces_(static_cast<std::size_t>(workers)),
      workers_per_core_(std::max(1.0, static_cast<double>(workers) / cores)),
      least_share_of_all_(min_share / workers) {}

void PauseCharge::reset() {
  std::ranges::fill(paces_, Pace{});
  uncharged_seconds_ = 0.0;
}

double PauseCharge::add_segment(int worker, double seconds, double seconds_in_pause) {
  Pace& pace = paces_[static_cast<std::size_t>(worker)];
  pace.segments += 1.0;
  pace.seconds += seconds;
  if (seconds_in_pause <= 0.0 || seconds <= 0.0) return 0.0;
  double rate_of_all = 0.0;
  for (const Pace& other : paces_) rate_of_all += other.rate();
  if (pace.rate() < least_share_of_all_ * rate_of_all) return charge_in_full();
  const double share_in_pause = std::min(1.0, seconds_in_pause / seconds);
  const double charged_seconds = std::min(workers_per_core_ * share_in_pause / rate_of_all, uncharged_seconds_);
  uncharged_seconds_ -= charged_seconds;
  return charged_seconds;
}

}  // namespace prl
