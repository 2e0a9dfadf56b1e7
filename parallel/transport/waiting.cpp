#include "parallel/transport/waiting.hpp"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <ctime>
#include <utility>

#include "parallel/transport/usable_cores.hpp"
#include "parallel/transport/yield_backoff.hpp"

namespace prl {

// std::atomic::wait would not do: libstdc++ 12 sleeps on futexes that are private to the process.
bool futex_wait(const std::atomic<std::uint32_t>& word, std::uint32_t expected, double seconds) {
  timespec timeout{};
  timeout.tv_sec = static_cast<time_t>(seconds);
  timeout.tv_nsec = static_cast<long>((seconds - static_cast<double>(timeout.tv_sec)) * 1e9);
  const long result = syscall(SYS_futex, &word, FUTEX_WAIT, expected, &timeout, nullptr, 0);
  return !(result == -1 && errno == ETIMEDOUT);
}

void futex_wake_all(const std::atomic<std::uint32_t>& word) {
  syscall(SYS_futex, &word, FUTEX_WAKE, INT_MAX, nullptr, nullptr, 0);
}

bool keep_spinning(double begin, double seconds) {
  // An offer takes a microsecond, which would double the usual wait between two learners.
  constexpr double kSecondsBeforeFirstOffer = 12e-6;
  // Beside a busy neighbour, spinning uses up the thread's share of the core, whereas sleeping saves it for the work.
  constexpr double kCrowdedSpinSeconds = 50e-6;
  thread_local YieldBackoff backoff;
  const double now = monotonic_seconds();
  const double spun_seconds = now - begin;
  if (spun_seconds >= seconds) return false;
  if (spun_seconds < kSecondsBeforeFirstOffer) return true;
  if (!backoff.allows_yield(now)) return spun_seconds < kCrowdedSpinSeconds;
  sched_yield();
  backoff.add_yield(now, monotonic_seconds());
  return true;
}

Waiter waiter_for(int participants, std::function<void()> watch) {
  static const int cores = usable_cores();
  return {participants <= cores ? kSpinSeconds : 0.0, std::move(watch)};
}

}  // namespace prl
