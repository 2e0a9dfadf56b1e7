// Environment stepping: vector environments under a policy of random actions, finished episodes reset in the same step.
//
//   environment/step/ENVIRONMENT/SCALAR/environments:N     one call steps N environments; steps/s counts all of them
//   environment/observed/ENVIRONMENT/double/environments:N     the same, and the observations written, as other
//                                                          libraries' step() does: for the comparison with them
//   environment/observed/ENVIRONMENT/float/environments:N      the same in the precision of a training
//   environment/segment/ENVIRONMENT/steps:T/environments:N/threads:W     one call steps N environments T times, which W
//                                                          threads share, each with its own: they meet once a segment
//   environment/in_turns/ENVIRONMENT/steps:T/environments:N/threads:2    the same, in turns of milliseconds with one thread
//                                                          on either core: counters have the median speedup over each
//
// Actions are drawn beforehand. With random actions a CartPole episode lasts some 22 steps, so that resets, with their
// random numbers, are part of the figure, as they are of other libraries'. The rows `step` and `observed` fail if a
// further step differs from the environment's scalar code.
#include <algorithm>
#include <array>
#include <atomic>
#include <cmath>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "benchmarks/limits/neighbours.hpp"
#include "benchmarks/loops/random_steps.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "core/actor.hpp"
#include "core/stepping/vector_env.hpp"
#include "envs/acrobot.hpp"
#include "envs/cartpole.hpp"
#include "envs/mountain_car.hpp"
#include "envs/mountain_car_continuous.hpp"
#include "envs/pendulum.hpp"
#include "parallel/collect/threaded_actor.hpp"
#include "parallel/transport/usable_cores.hpp"

namespace prl {
namespace {

constexpr std::size_t kActionSets = 16;

template <Environment E>
bool steps_like_scalar_code(VectorEnv<E>& batch, const float* actions, float* observations) {
  using Scalar = typename E::Scalar;
  std::vector<typename E::State> states(static_cast<std::size_t>(batch.count()));
  for (std::size_t i = 0; i < states.size(); ++i) states[i] = batch.state(static_cast<int>(i));
  batch.step(actions);
  batch.observe(observations);
  const auto is_near = [](float value, Scalar wanted) { return std::abs(value - static_cast<float>(wanted)) < 1e-4F; };
  for (std::size_t i = 0; i < states.size(); ++i) {
    const auto action = static_cast<Scalar>(actions[i]);
    if (!is_near(batch.rewards()[i], E::step(states[i], &action).reward)) return false;
    std::array<Scalar, E::kObservationSize> wanted{};
    E::observe(states[i], wanted.data());
    const float* rows = batch.ends()[i] != 0 ? batch.final_observations() : observations;
    if (!std::ranges::equal(std::span(rows + i * wanted.size(), wanted.size()), wanted, is_near)) return false;
  }
  return true;
}

template <Environment E, bool kObserved>
void step_environments(benchmark::State& state, int environments) {
  RandomStepLoop<E, kActionSets> loop(0, environments);
  VectorEnv<E>& batch = loop.environments();
  AlignedBuffer<float> observations(static_cast<std::size_t>(environments) * E::kObservationSize);
  for (auto _ : state) {
    loop.once();
    if constexpr (kObserved) {
      batch.observe(observations.data());
      benchmark::DoNotOptimize(observations.data());
    }
    benchmark::DoNotOptimize(batch.rewards());
    benchmark::ClobberMemory();
  }
  if (!steps_like_scalar_code(batch, loop.next_actions(), observations.data())) {
    state.SkipWithError("a step differs from the environment's scalar code");
  }
  set_rate(state, "steps/s", static_cast<double>(state.iterations()) * environments);
}

// Steps environments by random actions and writes no trajectories. On cache lines of its own: each thread has one.
template <Environment E>
class alignas(kCacheLineBytes) RandomActor final : public Actor {
 public:
  RandomActor(int first, int count) : loop_(first, count) {}

  bool collect(const float* /*parameters*/, const SegmentView& out, const std::atomic<bool>& /*stop*/) override {
    for (int t = 0; t < out.layout().steps; ++t) loop_.once();
    return true;
  }
  void charge_step_cost(bool /*charge*/) override {}
  void start_anew(std::uint64_t step) override { loop_.environments().restart(step); }

 private:
  RandomStepLoop<E, kActionSets> loop_;
};

constexpr int kSegmentSteps = 32;
constexpr int kSegmentEnvironments = 1024;

// Threads that share the environments of a segment. The others run where the one that makes it may, at that moment.
template <Environment E>
class SegmentTeam {
 public:
  explicit SegmentTeam(int threads)
      : actor_([](int first, int count) { return std::make_unique<RandomActor<E>>(first, count); }, 0,
               kSegmentEnvironments, threads, threads) {}

  void step() { actor_.collect(nullptr, segment_, stop_); }

 private:
  ThreadedActor actor_;
  SegmentLayout layout_{kSegmentSteps, E::kObservationSize, E::kActionSize};
  AlignedBuffer<std::byte> blocks_{kSegmentEnvironments * layout_.block_bytes()};
  SegmentView segment_{layout_, blocks_.data(), 0, kSegmentEnvironments};
  std::atomic<bool> stop_{false};
};

void count_segments(benchmark::State& state) {
  set_rate(state, "steps/s", static_cast<double>(state.iterations()) * kSegmentSteps * kSegmentEnvironments);
}

template <Environment E>
void step_segments(benchmark::State& state, int threads) {
  SegmentTeam<E> team(threads);
  for (auto _ : state) team.step();
  count_segments(state);
  label_oversubscribed(state, threads);
}

constexpr int kSegmentsOfTurn = 50;

// With the calling thread on `core`, 0 or 1, and a second one on the other. A team a turn: one that waited would spin.
template <Environment E>
double seconds_of_turn(int threads, int core) {
  constexpr int kWarmUpSegments = 10;
  std::optional<NeighbouringCores> place(1 - core);
  SegmentTeam<E> team(threads);
  place.emplace(core);
  for (int i = 0; i < kWarmUpSegments; ++i) team.step();
  const double start_seconds = monotonic_seconds();
  for (int i = 0; i < kSegmentsOfTurn; ++i) team.step();
  return monotonic_seconds() - start_seconds;
}

double lower_median(std::vector<double> values) {
  std::sort(values.begin(), values.end());
  return values[(values.size() - 1) / 2];
}

template <Environment E>
void step_in_turns(benchmark::State& state) {
  std::vector<double> over_slower;
  std::vector<double> over_faster;
  for (int core = 0; state.KeepRunningBatch(kSegmentsOfTurn); core = 1 - core) {
    const double first_seconds = seconds_of_turn<E>(1, core);
    const double both_seconds = seconds_of_turn<E>(2, core);
    const double second_seconds = seconds_of_turn<E>(1, 1 - core);
    state.SetIterationTime(both_seconds);
    over_slower.push_back(std::max(first_seconds, second_seconds) / both_seconds);
    over_faster.push_back(std::min(first_seconds, second_seconds) / both_seconds);
  }
  count_segments(state);
  state.counters["over_slower_core"] = lower_median(over_slower);
  state.counters["over_faster_core"] = lower_median(over_faster);
}

template <Environment E>
std::string segment_name(const std::string& subject, int threads) {
  return "environment/" + subject + "/" + std::string(E::kName) + "/steps:" + std::to_string(kSegmentSteps) +
         "/environments:" + std::to_string(kSegmentEnvironments) + "/threads:" + std::to_string(threads);
}

template <Environment E>
void register_segments() {
  for (int threads = 1; threads <= usable_cores(); threads *= 2) {
    benchmark::RegisterBenchmark(segment_name<E>("segment", threads).c_str(), step_segments<E>, threads)->UseRealTime();
  }
}

template <Environment E>
void register_turns() {
  if (usable_cores() < 2) return;
  benchmark::RegisterBenchmark(segment_name<E>("in_turns", 2).c_str(), step_in_turns<E>)->UseManualTime();
}

template <Environment E>
void register_scalar(const std::string& scalar) {
  for (int environments = 1; environments <= 4096; environments *= 4) {
    const std::string name =
        "environment/step/" + std::string(E::kName) + "/" + scalar + "/environments:" + std::to_string(environments);
    benchmark::RegisterBenchmark(name.c_str(), step_environments<E, false>, environments);
  }
}

// By the wall clock, as others are timed.
template <Environment E>
void register_observed(const std::string& scalar) {
  for (const int environments : {16, 256, 4096}) {
    const std::string name = "environment/observed/" + std::string(E::kName) + "/" + scalar +
                             "/environments:" + std::to_string(environments);
    benchmark::RegisterBenchmark(name.c_str(), step_environments<E, true>, environments)->UseRealTime();
  }
}

template <template <typename> typename E>
void register_environment() {
  register_scalar<E<float>>("float");
  register_scalar<E<double>>("double");
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  prl::register_environment<prl::CartPole>();
  prl::register_environment<prl::Acrobot>();
  prl::register_environment<prl::MountainCar>();
  prl::register_environment<prl::MountainCarContinuous>();
  prl::register_environment<prl::Pendulum>();
  prl::register_observed<prl::CartPole<double>>("double");
  prl::register_observed<prl::Pendulum<double>>("double");
  prl::register_observed<prl::CartPole<float>>("float");
  prl::register_observed<prl::Pendulum<float>>("float");
  prl::register_segments<prl::CartPole<float>>();
  prl::register_segments<prl::Acrobot<float>>();
  prl::register_segments<prl::MountainCar<float>>();
  prl::register_segments<prl::MountainCarContinuous<float>>();
  prl::register_segments<prl::Pendulum<float>>();
  prl::register_turns<prl::CartPole<float>>();
  prl::register_turns<prl::Pendulum<float>>();
  return prl::run_benchmarks(argc, argv);
}
