// Free-running rounds whose segments come from the test: what a rule makes of steps that were lost between two of them.
#include "runner/trainers/actor_learner_trainer.hpp"

#include <atomic>
#include <memory>
#include <utility>

#include "envs/cartpole.hpp"
#include "tests/support/catch2.hpp"
#include "tests/support/small_run.hpp"

using namespace prl;

namespace {

constexpr int kWorkers = 2;
constexpr int kEnvironmentsEach = 2;
constexpr int kSteps = 8;
constexpr int kStepsOfTransition = 3;

// Segments of all workers in turn, in which no episode ends; steps are lost before the one of number `after_loss`.
class SegmentsInTurn final : public SegmentSource {
 public:
  SegmentsInTurn(const SegmentLayout& layout, int after_loss)
      : blocks_(layout, kWorkers * kEnvironmentsEach), after_loss_(after_loss) {}

  void publish(std::span<const float>) override { collecting_ = true; }
  bool take(const std::atomic<bool>&, Arrival& arrival) override {
    collecting_ = true;
    const int actor = taken_ % kWorkers;
    arrival.trajectories = blocks_.view().part(actor * kEnvironmentsEach, kEnvironmentsEach);
    arrival.taken = {actor, {}, {}};
    arrival.after_loss = ++taken_ == after_loss_;
    return true;
  }
  void release(const Arrival&) override {}
  void pause(const std::atomic<bool>&) override { collecting_ = false; }
  void charge_step_cost(bool) override {}
  CommunicationLedger& ledger() override { return ledger_; }
  bool collecting() const { return collecting_; }

 private:
  test::Blocks blocks_;
  int after_loss_;
  int taken_ = 0;
  bool collecting_ = false;
  CommunicationLedger ledger_;
};

RunConfiguration two_rounds() {
  RunConfiguration c;
  c.environment = "CartPole-v1";
  c.collect = CollectMode::kThreads;
  c.schedule = Schedule::kFreeRunning;
  c.workers = kWorkers;
  c.environments = kWorkers * kEnvironmentsEach;
  c.steps_per_round = c.environments * kSteps;
  c.rounds = 2;
  c.network = test::network_for<CartPole<float>>({8}, true, Activation::kRelu);
  DqnSetting rule;
  rule.n_step = kStepsOfTransition;
  c.rule = rule;
  c.mode = mode_of(c);
  return c;
}

long transitions_of_two_rounds(int after_loss) {
  const RunConfiguration c = two_rounds();
  ActorLearnerTrainer rounds(c, NetworkLayout(c.network),
                             std::make_unique<SegmentsInTurn>(segment_layout(c), after_loss));
  const std::atomic<bool> stop{false};
  for (int round = 0; round < c.rounds; ++round) {
    RoundOutcome outcome;
    REQUIRE(rounds.run_round(stop, outcome));
  }
  return rounds.replay_counts()->added;
}

}  // namespace

TEST_CASE("no transition joins steps before a loss with steps after it") {
  const long whole = transitions_of_two_rounds(0);
  CHECK(whole == kWorkers * kEnvironmentsEach * (2 * kSteps - kStepsOfTransition));
  // The third segment is the first worker's second.
  CHECK(transitions_of_two_rounds(3) == whole - kEnvironmentsEach * kStepsOfTransition);
}

TEST_CASE("actors rest before the first round, and between the warm-up and the counted rounds") {
  RunConfiguration c = two_rounds();
  c.warmup_rounds = 2;
  auto source = std::make_unique<SegmentsInTurn>(segment_layout(c), 0);
  const SegmentsInTurn& actors = *source;
  ActorLearnerTrainer rounds(c, NetworkLayout(c.network), std::move(source));
  const std::atomic<bool> stop{false};
  for (const bool collecting : {false, true, false, true}) {
    CHECK(actors.collecting() == collecting);
    RoundOutcome outcome;
    REQUIRE(rounds.run_round(stop, outcome));
  }
}
