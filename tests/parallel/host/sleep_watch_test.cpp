// Whether steps block, from scripted clocks.
#include "parallel/host/sleep_watch.hpp"

#include "tests/support/catch2.hpp"

using namespace prl;

namespace {

// Repeats a piece of work with these times for a second, and returns how often it was timed.
int repeat_work(SleepWatch& watch, ThreadClocks& clocks, const ThreadClocks& piece) {
  int timed = 0;
  for (const double end = clocks.wall + 1.0; clocks.wall < end;) {
    const ThreadClocks before = clocks;
    clocks.wall += piece.wall;
    clocks.running += piece.running;
    clocks.waiting += piece.waiting;
    clocks.sleeps += piece.sleeps;
    if (!watch.is_due(before.wall)) continue;
    watch.add(before, clocks);
    ++timed;
  }
  return timed;
}

}  // namespace

TEST_CASE("work blocks if its thread sleeps, and not if it only loses its core") {
  SleepWatch watch;
  ThreadClocks clocks;
  watch.add(clocks, {.wall = 0.005, .running = 0.001, .sleeps = 1});
  CHECK_FALSE(watch.blocks());
  CHECK(repeat_work(watch, clocks, {.wall = 1e-3, .running = 1e-3}) < 20);
  CHECK_FALSE(watch.blocks());
  repeat_work(watch, clocks, {.wall = 0.1, .running = 0.01, .waiting = 0.09, .sleeps = 1});
  CHECK_FALSE(watch.blocks());
  // A virtual machine's host has taken this time.
  repeat_work(watch, clocks, {.wall = 0.1, .running = 0.01});
  CHECK_FALSE(watch.blocks());
  repeat_work(watch, clocks, {.wall = 1e-3, .running = 1e-5, .waiting = 8e-4, .sleeps = 1});
  CHECK(watch.blocks());
  repeat_work(watch, clocks, {.wall = 1e-3, .running = 1e-3});
  CHECK_FALSE(watch.blocks());
}

TEST_CASE("a rare sleep is no blocking, even if the host takes half of the time") {
  SleepWatch watch;
  ThreadClocks clocks;
  for (int accident = 0; accident < 20; ++accident) {
    repeat_work(watch, clocks, {.wall = 0.5, .running = 0.25, .sleeps = 1});
    CHECK_FALSE(watch.blocks());
    repeat_work(watch, clocks, {.wall = 2.0, .running = 1.0});
  }
}
