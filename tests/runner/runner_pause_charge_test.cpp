// What pauses add to the timed window, on scripted times.
#include "runner/trainers/pause_charge.hpp"
#include "tests/support/catch2.hpp"

using namespace prl;

TEST_CASE("a straggler's segment in a pause costs what all workers together need for it") {
  PauseCharge charge(2, 2);
  CHECK(charge.add_segment(0, 1.0, 0.0) == 0.0);
  charge.add_wait(6.0);
  // The workers finish 1 + 1/8 segments a second, and 6/8 of a segment were left.
  CHECK(charge.add_segment(1, 8.0, 6.0) == Approx(0.75 / 1.125));
}

TEST_CASE("the whole wait is charged for a straggler that is too slow for its least share") {
  PauseCharge charge(2, 2, 0.125);
  charge.add_segment(0, 1.0, 0.0);
  charge.add_wait(6.0);
  CHECK(charge.add_segment(1, 100.0, 6.0) == 6.0);
}

TEST_CASE("equal workers that are all busy throughout a wait pay the whole of it, and never more") {
  for (const int cores : {4, 1}) {
    PauseCharge charge(4, cores);
    for (int worker = 0; worker < 4; ++worker) charge.add_segment(worker, 2.0, 0.0);
    charge.add_wait(1.0);
    double seconds = 0.0;
    for (int worker = 0; worker < 4; ++worker) seconds += charge.add_segment(worker, 2.0, 1.0);
    CHECK(seconds == Approx(1.0));
  }
}

TEST_CASE("a worker that has the only core to itself in a pause pays for all its time") {
  PauseCharge charge(2, 1);
  charge.add_segment(0, 2.0, 0.0);
  charge.add_wait(5.0);
  CHECK(charge.add_segment(1, 2.0, 0.5) == Approx(0.5));
}

TEST_CASE("the fast segments of a warm-up do not make later pauses cheaper") {
  PauseCharge charge(2, 2);
  charge.add_segment(0, 1e-3, 0.0);
  charge.reset();
  charge.add_segment(0, 1.0, 0.0);
  charge.add_wait(1.0);
  CHECK(charge.add_segment(1, 1.0, 1.0) == Approx(0.5));
}
