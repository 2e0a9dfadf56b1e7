#include "parallel/host/sleep_watch.hpp"

#include <sys/resource.h>

#include <ctime>
#include <fstream>

#include "core/process/interval_clock.hpp"

namespace prl {
namespace {

constexpr double kPauseSeconds = 0.25;
// A shorter sleep may be an accident, such as a move to another core.
constexpr double kLeastSleepingSeconds = 0.02;
// A virtual machine's host can stretch one accident to any length, whereas steps that block sleep again and again.
constexpr long kLeastSleeps = 8;
// The gap between these shares of the time keeps the verdict from changing back and forth.
constexpr double kShareThatBeginsBlocking = 0.3;
constexpr double kShareThatEndsBlocking = 0.1;

}  // namespace

ThreadClocks clocks_of_this_thread() {
  // The file's own running time lags by up to a tick.
  double ignored = 0.0;
  double waiting_nanoseconds = 0.0;
  std::ifstream("/proc/thread-self/schedstat") >> ignored >> waiting_nanoseconds;
  timespec running{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &running);
  rusage usage{};
  getrusage(RUSAGE_THREAD, &usage);
  return {.wall = monotonic_seconds(),
          .running = static_cast<double>(running.tv_sec) + 1e-9 * static_cast<double>(running.tv_nsec),
          .waiting = 1e-9 * waiting_nanoseconds,
          .sleeps = usage.ru_nvcsw};
}

void SleepWatch::add(const ThreadClocks& before, const ThreadClocks& after) {
  const double running = after.running - before.running;
  const double waiting = after.waiting - before.waiting;
  running_seconds_ += running;
  sleeps_ += after.sleeps - before.sleeps;
  // A virtual machine's host may take time from a thread that has never slept.
  if (after.sleeps > before.sleeps) sleeping_seconds_ += after.wall - before.wall - running - waiting;

  const double least_share = blocks_ ? kShareThatEndsBlocking : kShareThatBeginsBlocking;
  const bool sleeps = sleeping_seconds_ > least_share * (sleeping_seconds_ + running_seconds_);
  if (sleeps && (sleeping_seconds_ < kLeastSleepingSeconds || sleeps_ < kLeastSleeps)) return;
  blocks_ = sleeps;
  running_seconds_ = 0.0;
  sleeping_seconds_ = 0.0;
  sleeps_ = 0;
  due_ = after.wall + kPauseSeconds;
}

}  // namespace prl
