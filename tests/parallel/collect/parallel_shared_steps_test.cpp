#include <atomic>
#include <stdexcept>
#include <thread>
#include <vector>

#include "parallel/collect/shared_steps.hpp"
#include "parallel/transport/thread_team.hpp"
#include "tests/support/catch2.hpp"

namespace {

// With this patience a helper stays until the round ends, however busy the machine is.
prl::Waiter patient_waiter() { return {.spin_seconds = 600.0, .watch = {}}; }

// Runs one round, in which each worker calls collect(worker) and then helps the others.
template <typename Collect>
void run_round(prl::ThreadTeam& team, prl::SharedSteps& shared, const Collect& collect) {
  shared.begin_round();
  team.run([&](int worker) {
    {
      const prl::LoopThreadsScope helpers(shared.threads_of(worker));
      collect(worker);
    }
    shared.finish_and_help(worker);
  });
}

}  // namespace

TEST_CASE("shared steps are each taken once, and before the worker's next loop") {
  constexpr int kWorkers = 3;
  constexpr int kEnvironments = 7;
  prl::ThreadTeam team(kWorkers, {});
  prl::SharedSteps shared(kWorkers, prl::waiter_for(1));
  std::vector<std::vector<int>> steps(kWorkers, std::vector<int>(kEnvironments));
  std::atomic<int> wrong_counts{0};
  for (int round = 0; round < 20; ++round) {
    run_round(team, shared, [&](int worker) {
      std::vector<int>& own = steps[static_cast<std::size_t>(worker)];
      // Later workers have more loops, so that the earlier ones come to help.
      for (int loop = 0; loop < 1 + (200 * worker); ++loop) {
        const std::vector<int> expected(kEnvironments, own.front() + 1);
        prl::parallel_for(kEnvironments, [&](int index) { ++own[static_cast<std::size_t>(index)]; });
        if (own != expected) ++wrong_counts;
      }
    });
  }
  CHECK(wrong_counts == 0);
  CHECK(steps.back().back() == 20 * 401);
}

TEST_CASE("a finished worker takes a step of a slower one, whose loop gets that step's error") {
  prl::ThreadTeam team(2, {});
  prl::SharedSteps shared(2, patient_waiter());
  const std::thread::id slow_thread = std::this_thread::get_id();
  std::atomic<bool> was_helped{false};
  bool has_error = false;
  run_round(team, shared, [&](int worker) {
    if (worker == 1) {
      prl::parallel_for(2, [](int /*index*/) {});
      return;
    }
    try {
      prl::parallel_for(2, [&](int /*index*/) {
        if (std::this_thread::get_id() != slow_thread) {
          was_helped = true;
          throw std::runtime_error("the helper's step failed");
        }
        while (!was_helped) std::this_thread::yield();
      });
    } catch (const std::runtime_error&) {
      has_error = true;
    }
  });
  CHECK(has_error);
}
