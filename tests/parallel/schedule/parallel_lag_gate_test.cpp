// The bound on the policy lag, with actors that the test moves itself, so that nothing depends on timing.
#include <optional>
#include <random>
#include <vector>

#include "parallel/schedule/lag_gate.hpp"
#include "tests/support/catch2.hpp"

using namespace prl;

namespace {

struct ScriptedRun {
  ScriptedRun(int actors, int depth, int max_lag, int batch = 1, double min_share = 0.0)
      : region("a test", ParameterVersions::bytes_for(actors, 1) + TrajectoryQueues::bytes_for(actors, depth, 1)),
        versions(region, actors, 1),
        queues(region, actors, depth, 1, ExchangeOrder::kArrival, min_share),
        gate(max_lag, batch, queues, versions, [this] { move_fast_actors(); }),
        rollouts_per_version(batch),
        acting(static_cast<std::size_t>(actors)),
        learned(static_cast<std::size_t>(actors)) {
    for (int actor = 0; actor < actors; ++actor) queues.join(actor);
    versions.publish(parameters);
  }

  bool begin(int actor) {
    auto& version = acting[static_cast<std::size_t>(actor)];
    if (!version && !queues.free_slot(actor).empty()) version = versions.published() - 1;
    return version.has_value();
  }

  void finish(int actor) {
    auto& version = acting[static_cast<std::size_t>(actor)];
    if (version) queues.put(actor, {.version = *version});
    version.reset();
    begin(actor);
  }

  void move_fast_actors() {
    for (int actor = 0; actor < queues.actors(); ++actor) {
      while (begin(actor) && is_fast(actor)) finish(actor);
    }
  }

  void learn(int rollouts) {
    for (int rollout = 0; rollout < rollouts; ++rollout) {
      int waits = 0;
      const auto watch = [&] {
        REQUIRE(++waits < 10);
        while_learner_waits();
      };
      const TrajectoryQueues::Taken taken = gate.take({0.0, watch});
      largest_lag = std::max(largest_lag, static_cast<int>(versions.published() - 1 - taken.note.version));
      ++learned[static_cast<std::size_t>(taken.actor)];
      gate.release(taken);
      if ((rollout + 1) % rollouts_per_version == 0) versions.publish(parameters);
    }
  }

  SharedRegion region;
  ParameterVersions versions;
  TrajectoryQueues queues;
  LagGate gate;
  int rollouts_per_version;
  std::vector<float> parameters = {0.0F};
  std::vector<std::optional<std::uint64_t>> acting;  // the version of each actor's rollout under way
  std::vector<int> learned;
  int largest_lag = 0;
  // Unless a test says otherwise, actor 0 finishes only when the learner waits.
  std::function<bool(int)> is_fast = [](int actor) { return actor > 0; };
  std::function<void()> while_learner_waits = [this] { finish(0); };
};

}  // namespace

TEST_CASE("the learner waits for a slow actor only once in N + 1 rollouts") {
  for (const int depth : {1, 3}) {
    ScriptedRun run(3, depth, 9);
    run.learn(40);
    CHECK(run.largest_lag == 9);
    CHECK(run.learned[0] == 4);
    CHECK(run.gate.take_waited_seconds(1) >= 4 * 0.01);  // each wait lasts until the watch is called
    CHECK(run.gate.take_waited_seconds(1) == 0.0);
  }
}

TEST_CASE("with batches of B rollouts, the learner waits for a slow actor once in (N + 1) B rollouts") {
  ScriptedRun run(3, 1, 4, 3);
  run.learn(60);
  CHECK(run.largest_lag == 4);
  CHECK(run.learned[0] >= 4);
  CHECK(run.learned[0] <= 5);
}

TEST_CASE("a slow actor keeps its least share under a loose bound on the lag") {
  ScriptedRun run(2, 1, 1000, 2, 0.25);
  run.learn(80);
  CHECK(run.learned[0] == 10);
}

TEST_CASE("no order of arrivals breaks the bound on the lag or starves an actor") {
  const int batch = GENERATE(1, 4);
  const double min_share = GENERATE(0.0, 0.9);
  for (const int max_lag : {0, 1, 2, 5, 11}) {
    for (const int depth : {1, 3}) {
      CAPTURE(max_lag, depth);
      std::mt19937 random(static_cast<unsigned>(max_lag + depth));
      ScriptedRun run(4, depth, max_lag, batch, min_share);
      run.is_fast = [&](int actor) { return static_cast<int>(random() % 4) <= actor; };
      run.while_learner_waits = [&] {
        for (int actor = 0; actor < 4; ++actor) run.finish(actor);
      };
      run.learn(80);
      CHECK(run.largest_lag <= max_lag);
      for (const int rollouts : run.learned) CHECK(rollouts >= 80 / ((max_lag + 1) * batch + 3));
    }
  }
}

TEST_CASE("the learner stops waiting at the bound for an actor that is gone for good") {
  for (const int max_lag : {0, 4}) {
    ScriptedRun run(2, 2, max_lag);
    run.while_learner_waits = [&] { run.queues.close(0); };
    run.learn(20);
    CHECK(run.learned[1] == 20);
    CHECK(run.largest_lag <= max_lag);
  }
}
