// How an MPI rank waits. MPI's blocking calls spin, which with more ranks than cores takes the learner's core from it.
// So a rank only ever asks whether something has arrived: it spins a while where every rank has a core of its own, then
// sleeps between its questions, the longer the longer it has waited. Ranks of the same host ring each other's doorbell
// when they have sent or taken something, which ends the sleep.
#pragma once

#include <functional>
#include <utility>

#include "core/accounting/time_account.hpp"
#include "parallel/transport/doorbell.hpp"

namespace prl {

class MpiWaiting {
 public:
  // `waiting_on_host` threads of this host's ranks share `cores` cores. `bell` is this rank's; `all_on_host` says that
  // every rank of the job can ring it.
  MpiWaiting(int waiting_on_host, int cores, bool all_on_host, Doorbell& bell);

  // Called now and then while this rank sleeps.
  void watch_with(std::function<void()> watch) { watch_ = std::move(watch); }

  // Returns once done() does. done() must make a call that lets MPI progress. Within a transfer the data is on its
  // way meanwhile, so the time does not count as waiting.
  template <typename Done>
  void until(const Done& done) const {
    const PartScope waiting(current_part() == TimePart::kTransfer ? TimePart::kTransfer : TimePart::kWaiting);
    if (spin_until(done, spin_seconds_)) return;
    const auto looked_well = [&done] {
      for (int look = 0; look < kLooksPerWaking; ++look) {
        if (done()) return true;
      }
      return false;
    };
    const double start_seconds = monotonic_seconds();
    while (!bell_->sleep_until(looked_well, sleep_seconds(monotonic_seconds() - start_seconds))) {
      if (watch_) watch_();
    }
  }

 private:
  // MPI handles one of the events that have come at a time: a ring announces a message, and the first look may find
  // another.
  static constexpr int kLooksPerWaking = 10;

  double sleep_seconds(double waited_seconds) const;

  double spin_seconds_;
  double longest_sleep_seconds_;
  Doorbell* bell_;
  std::function<void()> watch_;
};

}  // namespace prl
