// Times PPO with a learner thread for each network, and its limit: two serial runs that share nothing but a barrier.
//
//   barrier_limit [options of a serial `prl train`] --record FILE
//
// The mode's threads synchronise after each has collected half a round, and then whenever each has computed one
// network's gradient. The serial runs wait after just as much work. Their rounds have half the steps, and so half the
// updates, and they wait after the collection and after each network's gradient.
//
// Four subjects take turns of one round, so that all see the same speeds of the cores:
//
//   mode      the parallel mode, as `prl train` runs it
//   barrier   the two runs with half rounds
//   serial    one run with whole rounds
//   halved    one run with half rounds, which shows whether halving changes the cost of a step
#include <algorithm>
#include <array>
#include <chrono>
#include <iostream>
#include <nlohmann/json.hpp>
#include <thread>

#include "core/numerics/digest.hpp"
#include "parallel/collect/serial_collector.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/transport/shared_barrier.hpp"
#include "parallel/transport/thread_team.hpp"
#include "runner/cli/configure.hpp"
#include "runner/cli/train_request.hpp"
#include "runner/io/atomic_file.hpp"
#include "runner/launch/with_trainer.hpp"
#include "runner/trainers/starting_parameters.hpp"
#include "runner/trainers/trainer_inputs.hpp"

namespace prl {
namespace {

const std::atomic<bool> kNeverStop{false};

struct Turn {
  RoundSeconds seconds;
  long steps = 0;
  int barriers = 0;
};

class SerialRun {
 public:
  explicit SerialRun(const RunConfiguration& c)
      : layout_(c.network),
        collector_(
            {.environments = c.environments, .parameter_count = layout_.parameter_count, .layout = segment_layout(c)},
            environment_of(c).actors({layout_, c.seed, c.step_cost})),
        gradient_(layout_.parameter_count),
        steps_(c.steps_per_round) {
    start_parameters(c, layout_, collector_.parameters());
    const LearnerStorage storage{collector_.parameters(), {gradient_.span()}};
    learner_ = make_central_learner(c, layout_, learner_plan(c, {1, 0, 1}), storage);
  }

  // An exception ends the program, because the other run would wait at the barrier for ever.
  // NOLINTNEXTLINE(bugprone-exception-escape)
  Turn run_round(SharedBarrier* barrier = nullptr) noexcept {
    Turn turn{.seconds = {}, .steps = steps_};
    const auto synchronise = [&] {
      if (barrier == nullptr) return;
      barrier->arrive_and_wait(waiter_);
      ++turn.barriers;
    };
    const double begin = monotonic_seconds();
    if (!collector_.collect(kNeverStop)) std::terminate();
    synchronise();
    const double collected = monotonic_seconds();
    learner_->ingest(collector_.segment());
    for (int update = 0; update < learner_->updates_due(); ++update) {
      for (int part = 0; part < learner_->gradient_parts(); ++part) {
        learner_->compute_gradient_part(update, 0, part);
        synchronise();
      }
      learner_->apply_gradient({0, gradient_.size()}, gradient_.span(), square_sum(gradient_.span()));
      learner_->finish_update();
    }
    learner_->finish_round();
    turn.seconds = {collected - begin, monotonic_seconds() - collected};
    return turn;
  }

  std::string digest() { return digest_of(learner_->parameters()); }

 private:
  NetworkLayout layout_;
  SerialCollector collector_;
  AlignedBuffer<float> gradient_;
  std::unique_ptr<Learner> learner_;
  Waiter waiter_ = waiter_for(2);
  long steps_;
};

class RunsAtBarrier {
 public:
  explicit RunsAtBarrier(const RunConfiguration& halved) {
    // Each thread allocates its own run, so that the two share no cache line.
    team_.run([&](int thread) {
      keep_to_core_share(thread, 2);
      RunConfiguration own = halved;
      own.seed += static_cast<std::uint64_t>(thread);
      runs_.at(static_cast<std::size_t>(thread)) = std::make_unique<SerialRun>(own);
    });
  }

  Turn run_round() {
    std::array<Turn, 2> turns;
    team_.run([&](int thread) {
      const auto index = static_cast<std::size_t>(thread);
      turns.at(index) = runs_.at(index)->run_round(&barrier_);
    });
    turns[0].steps += turns[1].steps;
    return turns[0];
  }

 private:
  SharedBarrier barrier_{2};
  ThreadTeam team_{2, waiter_for(2)};
  std::array<std::unique_ptr<SerialRun>, 2> runs_;
};

Turn round_of_mode(Trainer& mode) {
  RoundOutcome outcome;
  if (!mode.run_round(kNeverStop, outcome)) throw std::runtime_error("a training round was given up");
  return {outcome.seconds, outcome.environment_steps, 1 + mode.updates_of_round()};
}

nlohmann::json take_turns(const RunConfiguration& whole, Trainer& mode) {
  RunConfiguration halved = whole;
  halved.steps_per_round /= 2;
  validate(halved);
  RunsAtBarrier pair(halved);
  SerialRun serial(whole);
  SerialRun alone(halved);
  std::vector<std::pair<std::string, std::function<Turn()>>> subjects = {{"serial", [&] { return serial.run_round(); }},
                                                                         {"mode", [&] { return round_of_mode(mode); }},
                                                                         {"barrier", [&] { return pair.run_round(); }},
                                                                         {"halved", [&] { return alone.run_round(); }}};
  nlohmann::json turns;
  for (long round = -whole.warmup_rounds; round < whole.rounds; ++round) {
    for (const auto& [name, run_round] : subjects) {
      // The threads of the last turn must have stopped spinning.
      std::this_thread::sleep_for(std::chrono::duration<double>(1.5 * kSpinSeconds));
      const Turn turn = run_round();
      if (round < 0) continue;
      turns[name].push_back({{"collect", turn.seconds.collect},
                             {"learn", turn.seconds.learn},
                             {"steps", turn.steps},
                             {"barriers", turn.barriers}});
    }
    std::ranges::reverse(subjects);
  }
  if (serial.digest() != digest_of(mode.gather_policy())) {
    throw UsageError("with these options, the serial runs do not learn what the parallel mode learns");
  }
  return {{"turns", turns}, {"parameters_digest", serial.digest()}};
}

void measure(Settings options) {
  const RunConfiguration serial = configure(options);
  if (serial.algorithm() != "ppo" || serial.network.shared_trunk) {
    throw UsageError("the limit is that of PPO with separate policy and value networks");
  }
  options.set("--collect", "threads");
  options.set("--workers", 2);
  options.set("--learner-threads", 2);
  options.set("--shards", 1);
  const RunConfiguration parallel = configure(options);
  with_trainer(parallel, NetworkLayout(parallel.network), environment_of(parallel),
               [&](Trainer& mode) { write_file_atomically(serial.outputs.record, take_turns(serial, mode).dump()); });
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  try {
    std::vector<std::string> arguments(argv, argv + argc);
    arguments.front() = "train";
    const prl::TrainRequest request = prl::read_train_request(arguments);
    if (!request.settings.has("--record")) throw prl::UsageError("give the options of prl train, with --record FILE");
    prl::measure(request.settings);
  } catch (const std::exception& error) {
    std::cerr << "barrier_limit: " << error.what() << '\n';
    return 1;
  }
}
