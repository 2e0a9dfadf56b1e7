// Asynchronous workers in round-robin order, against serial loops that apply the same stale work in the same order.
#include <atomic>
#include <memory>
#include <vector>

#include "algorithms/networks/initialisation.hpp"
#include "envs/cartpole.hpp"
#include "envs/registry.hpp"
#include "runner/launch/with_trainer.hpp"
#include "runner/loop/training_run.hpp"
#include "tests/support/catch2.hpp"
#include "tests/support/small_run.hpp"

using namespace prl;

namespace {

using Weights = std::vector<float>;

constexpr int kRotatingEnvironments = 2;  // of each worker
constexpr int kRotatingSteps = 8;
constexpr int kRotatingRounds = 12;

template <typename Setting>
RunConfiguration rotating_run(Agreement agreement, int workers) {
  RunConfiguration c;
  c.environment = "CartPole-v1";
  c.collect = CollectMode::kThreads;
  c.schedule = Schedule::kFreeRunning;
  c.order = ExchangeOrder::kRoundRobin;
  c.agreement = agreement;
  c.workers = workers;
  c.environments = workers * kRotatingEnvironments;
  c.steps_per_round = c.environments * kRotatingSteps;
  c.rounds = kRotatingRounds;
  c.evaluation.every_rounds = 5;
  c.evaluation.episodes = 1;
  c.network = test::network_for<CartPole<float>>({8}, true, Activation::kTanh);
  Setting setting;
  setting.learner.optimiser.kind = OptimiserKind::kAdam;
  setting.learner.optimiser.anneal_learning_rate = true;
  c.rule = setting;
  c.mode = mode_of(c);
  return c;
}

Weights trained_by_workers(RunConfiguration c) {
  c.mode = mode_of(c);
  const NetworkLayout layout(c.network);
  const std::atomic<bool> stop{false};
  Weights trained;
  with_trainer(c, layout, environment_of(c), [&](Trainer& rounds) {
    const auto ignore_round = [](long, const TrainingResult&) {};
    trained = run_to_any_end(c, layout, environment_of(c), rounds, stop, ignore_round, {}, {}).parameters;
  });
  return trained;
}

// Some environments, by default one worker's, and a learner, which the serial loops drive by hand.
class SerialPart {
 public:
  SerialPart(const RunConfiguration& c, int worker, int environments = kRotatingEnvironments)
      : layout_(c.network),
        parameters_(layout_.parameter_count),
        gradient_(layout_.parameter_count),
        blocks_(segment_layout(c), environments),
        first_(worker * environments),
        actor_({.layout = layout_, .seed = c.seed, .step_cost = {}}, first_, environments) {
    initialise_parameters(layout_, c.seed, parameters_.span());
    const long batches = c.rounds * c.environments / environments;
    const LearnerPlan plan{{}, environments, kRotatingSteps, c.seed, batches, segment_layout(c).cut_rows};
    learner_ = make_learner(c.rule, layout_, plan, {parameters_.span(), {gradient_.span()}});
  }

  Weights weights() const { return {parameters_.data(), parameters_.data() + parameters_.size()}; }
  void set_weights(const Weights& weights) { std::ranges::copy(weights, parameters_.data()); }

  const SegmentView& collect(const Weights& acting) {
    const std::atomic<bool> stop{false};
    const SegmentView own(blocks_.view().layout(), blocks_.view().bytes(), first_, blocks_.view().count());
    actor_.collect(acting.data(), own, stop);
    return blocks_.view();
  }

  std::span<const float> gradient_of(const SegmentView& rollout) {
    learner_->ingest(rollout);
    learner_->compute_gradient(0, 0);
    return gradient_.span();
  }

  void step(std::span<const float> gradient, int batches_before) {
    learner_->pass_to_round(batches_before);
    learner_->apply_gradient({0, gradient.size()}, gradient, square_sum(gradient));
    learner_->finish_update();
  }

 private:
  NetworkLayout layout_;
  AlignedBuffer<float> parameters_;
  AlignedBuffer<float> gradient_;
  test::Blocks blocks_;
  int first_;
  RolloutActor<CartPole<float>> actor_;
  std::unique_ptr<Learner> learner_;
};

// Calls `turn` with each worker's part and the rollout's number, in the rotation's order.
template <typename Turn>
void in_serial_rotation(const RunConfiguration& c, const Turn& turn) {
  std::vector<std::unique_ptr<SerialPart>> parts;
  parts.reserve(static_cast<std::size_t>(c.workers));
  for (int worker = 0; worker < c.workers; ++worker) parts.push_back(std::make_unique<SerialPart>(c, worker));
  for (int rollout = 0; rollout < c.rounds * c.workers; ++rollout) {
    turn(*parts[static_cast<std::size_t>(rollout % c.workers)], rollout);
  }
}

}  // namespace

TEST_CASE("A3C and a gradient server apply gradients that are W - 1 updates old") {
  RunConfiguration c = rotating_run<A2cSetting>(GENERATE(Agreement::kHogwild, Agreement::kServer), GENERATE(2, 5));
  if (c.agreement == Agreement::kServer) c.server_takes = ServerTakes::kGradients;
  SerialPart central(c, 0);
  in_serial_rotation(c, [&](SerialPart& worker, int rollout) {
    central.step(worker.gradient_of(worker.collect(worker.weights())), rollout);
    worker.set_weights(central.weights());
  });
  CHECK(trained_by_workers(c) == central.weights());
}

TEST_CASE("a server merges the workers' parameters one after the other") {
  RunConfiguration c = rotating_run<A2cSetting>(Agreement::kServer, 3);
  c.agree_every = GENERATE(1, 4);
  const auto rate = static_cast<float>(1.0 / c.workers);
  Weights served = SerialPart(c, 0).weights();
  in_serial_rotation(c, [&](SerialPart& worker, int rollout) {
    worker.step(worker.gradient_of(worker.collect(worker.weights())), rollout);
    if ((rollout / c.workers + 1) % c.agree_every != 0) return;
    const Weights own = worker.weights();
    for (std::size_t k = 0; k < served.size(); ++k) served[k] += rate * (own[k] - served[k]);
    worker.set_weights(served);
  });
  CHECK(trained_by_workers(c) == served);
}

TEST_CASE("two workers that gossip add what they learned to the last average") {
  const RunConfiguration c = rotating_run<A2cSetting>(Agreement::kGossip, 2);
  Weights average = SerialPart(c, 0).weights();
  in_serial_rotation(c, [&](SerialPart& worker, int rollout) {
    const Weights before = worker.weights();
    worker.step(worker.gradient_of(worker.collect(before)), rollout);
    const Weights after = worker.weights();
    for (std::size_t k = 0; k < average.size(); ++k)
      average[k] = (average[k] + (after[k] - before[k]) + average[k]) / 2;
    worker.set_weights(average);
  });
  CHECK(trained_by_workers(c) == average);
}

TEST_CASE("IMPALA's actors fill one batch, with the version at which their slots were last taken") {
  RunConfiguration c = rotating_run<VtraceSetting>(Agreement::kNone, GENERATE(1, 3));
  c.queue_depth = GENERATE(1, 2);
  SerialPart all(c, 0, c.environments);
  std::vector<Weights> versions{all.weights()};
  for (int round = 0; round < c.rounds; ++round) {
    const auto acting = static_cast<std::size_t>(std::max(0, round - c.queue_depth));
    all.step(all.gradient_of(all.collect(versions[acting])), round);
    versions.push_back(all.weights());
  }
  CHECK(trained_by_workers(c) == versions.back());
}
