#include "parallel/collect/shared_steps.hpp"

#include <cstddef>
#include <utility>

namespace prl {

SharedSteps::SharedSteps(int workers, const Waiter& waiter) : loops_(static_cast<std::size_t>(workers)) {
  for (Loop& loop : loops_) loop.waiter = waiter;
}

void SharedSteps::Loop::divide(int count, IndexedWork work) {
  has_run = true;
  body = work;
  unfinished.store(count);
  untaken.store(count);
  take_iterations();
  finished.wait([this] { return unfinished.load() == 0; }, waiter);
  if (has_failed.exchange(false)) std::rethrow_exception(std::exchange(error, nullptr));
}

void SharedSteps::Loop::take_iterations() {
  int left = untaken.load();
  while (left > 0) {
    if (!untaken.compare_exchange_weak(left, left - 1)) continue;
    try {
      if (body) (*body)(left - 1);
    } catch (...) {
      if (!has_failed.exchange(true)) error = std::current_exception();
    }
    if (unfinished.fetch_sub(1) == 1) finished.ring();
    left = untaken.load();
  }
}

double SharedSteps::finish_and_help(int worker) {
  collecting_.fetch_sub(1);
  const auto own = static_cast<std::size_t>(worker);
  // All workers have the same kind of environments, so the others offer no loops if this one had none.
  if (!std::exchange(loops_[own].has_run, false)) return 0.0;
  Loop* offered = nullptr;
  const auto finds_work_or_the_end = [&] {
    // Each helper begins with its next neighbour, so that they do not all crowd one worker.
    for (std::size_t distance = 1; distance < loops_.size(); ++distance) {
      offered = &loops_[(own + distance) % loops_.size()];
      if (offered->untaken.load() > 0) return true;
    }
    offered = nullptr;
    return collecting_.load() == 0;
  };
  double seconds = 0.0;
  while (spin_until(finds_work_or_the_end, loops_[own].waiter.spin_seconds) && offered != nullptr) {
    const PartScope stepping(TimePart::kEnvironments);
    const double begin = monotonic_seconds();
    offered->take_iterations();
    seconds += monotonic_seconds() - begin;
  }
  return seconds;
}

}  // namespace prl
