// The least share of asynchronous workers, on scripted clocks.
#include <algorithm>
#include <vector>

#include "parallel/schedule/segment_tickets.hpp"
#include "parallel/schedule/share_bound.hpp"
#include "parallel/schedule/trajectory_queues.hpp"
#include "tests/support/catch2.hpp"

using namespace prl;

namespace {

constexpr double kEighth = 0.125;

// Worker 0 takes `slowness` ticks for a rollout and the others take one, unless they are held back.
struct TickingRun {
  TickingRun(int count, double min_share) : workers(count), bound(count, min_share) {
    for (int worker = 0; worker < workers; ++worker) bound.join(worker);
  }

  void tick(int ticks, int slowness) {
    for (int now = 1; now <= ticks; ++now) {
      for (int worker = 1; worker < workers; ++worker) {
        if (bound.holds_back(worker)) {
          ++waits;
          continue;
        }
        bound.count(worker);
        ++fast_rollouts;
      }
      if (now % slowness == 0) bound.count(0);
    }
  }

  int workers;
  ShareBound bound;
  int fast_rollouts = 0;
  int waits = 0;
};

}  // namespace

TEST_CASE("a worker that is eight times as slow holds nobody back") {
  TickingRun run(GENERATE(2, 3, 16, 100), kEighth);
  run.tick(800, 8);
  CHECK(run.waits == 0);
}

TEST_CASE("a far slower worker has an eighth of an equal share") {
  TickingRun run(GENERATE(2, 16), kEighth);
  run.tick(1000, 100);
  CHECK(run.fast_rollouts + 10 == 10 * 8 * run.workers);
}

TEST_CASE("with a least share of 0 nobody waits") {
  TickingRun run(2, 0.0);
  run.tick(1000, 400);
  CHECK(run.waits == 0);
}

TEST_CASE("a worker that was fast for long cannot fall silent for long") {
  TickingRun run(2, kEighth);
  run.tick(10000, 1);
  run.tick(1000, 2000);
  CHECK(run.fast_rollouts - 10000 <= 4 * 16);
}

TEST_CASE("a dead worker holds nobody back, and its successor owes nothing for the time between") {
  TickingRun run(2, kEighth);
  run.bound.leave(0);
  run.tick(100, 1000);
  run.bound.join(0);
  run.tick(15, 1000);
  CHECK(run.waits == 0);
  CHECK(run.bound.overdue() == 0);
}

TEST_CASE("learners get no ticket while another is overdue, until that one dies") {
  constexpr std::uint64_t kOpen = 64;
  SharedRegion region("a test", SegmentTickets::bytes_for(2, kOpen));
  SegmentTickets tickets(region, 2, kOpen, arrival_gate(), 0.5);
  tickets.open_until(kOpen);
  REQUIRE(tickets.begin(1, {}));
  int finished = 0;
  for (; tickets.begin(0, {}); ++finished) tickets.finish(0, {}, {});
  CHECK(finished == 3);
  tickets.recover(1);
  CHECK(tickets.begin(0, {}));
}

TEST_CASE("the learner takes no other rollout while an actor is overdue, until that one dies") {
  SharedRegion region("a test", TrajectoryQueues::bytes_for(2, 1, 1));
  TrajectoryQueues queues(region, 2, 1, 1, ExchangeOrder::kArrival, 0.5);
  queues.join(0);
  queues.join(1);
  int taken = 0;
  int taken_before_wait = 0;
  const auto let_die = [&] {
    taken_before_wait = taken;
    queues.recover(1);
  };
  for (; taken < 20; ++taken) {
    queues.put(0, {});
    queues.release(queues.take({0.0, let_die}));
  }
  CHECK(taken_before_wait == 3);
}
