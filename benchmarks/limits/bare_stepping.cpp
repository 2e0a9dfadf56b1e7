// How many steps a second the bare dynamics of an environment take, in a vectorised loop over a structure of arrays:
//
//   limit/stepping/ENVIRONMENT/environments:N/threads:1|C     C is the number of usable cores
//   limit/stepping_any_angle/CartPole-v1/...                  the same without knowing an episode's angles; shown only
//
// Always from the same states into other arrays, so that they stay where episodes are without a reset: drawn from all
// that steps begin in.
#include <cmath>
#include <string>

#include "benchmarks/limits/bare_dynamics.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "core/numerics/loop_hints.hpp"
#include "core/numerics/random.hpp"
#include "core/stepping/vector_env.hpp"
#include "parallel/transport/usable_cores.hpp"

namespace prl {
namespace {

// Columns of `count` environments, a multiple of a cache line's floats.
template <typename Bare>
struct Columns {
  static constexpr std::size_t kStateSize = std::tuple_size_v<typename Bare::State>;

  explicit Columns(std::size_t environments)
      : count(environments), states(kStateSize * count), actions(count), next(kStateSize * count) {
    using Environment = typename Bare::Environment;
    Rng rng(1, RandomPurpose::kReset, 0, 0);
    for (std::size_t i = 0; i < count; ++i) {
      for (std::size_t k = 0; k < kStateSize; ++k) {
        states[k * count + i] = rng.uniform(-Bare::kGreatest[k], Bare::kGreatest[k]);
      }
      actions[i] =
          Environment::kDiscrete ? static_cast<float>(rng.below(Environment::kActionCount)) : rng.uniform(-2.0F, 2.0F);
    }
  }

  // With everything inlined: one call left in the loop would keep it from being vectorised.
  [[gnu::flatten]] PRL_OUT_OF_LINE void step() {
    const float* from = states.data();
    const float* action = actions.data();
    float* to = next.data();
    const std::size_t stride = count;
    PRL_INDEPENDENT_ITERATIONS
    for (std::size_t i = 0; i < stride; ++i) {
      typename Bare::State state;
      for (std::size_t k = 0; k < kStateSize; ++k) state[k] = from[k * stride + i];
      const typename Bare::State stepped = Bare::step(state, action[i]);
      for (std::size_t k = 0; k < kStateSize; ++k) to[k * stride + i] = stepped[k];
    }
  }

  std::size_t count;
  AlignedBuffer<float> states;
  AlignedBuffer<float> actions;
  AlignedBuffer<float> next;
};

// Whether the environment itself comes to the same states, up to rounding.
template <typename Bare>
bool steps_like_environment(const Columns<Bare>& columns) {
  constexpr float kTolerance = 1e-5F;  // of the greatest
  for (std::size_t i = 0; i < columns.count; ++i) {
    typename Bare::State state;
    for (std::size_t k = 0; k < state.size(); ++k) state[k] = columns.states[k * columns.count + i];
    auto expected = std::bit_cast<typename Bare::Environment::State>(state);
    Bare::Environment::step(expected, &columns.actions[i]);
    const auto members = std::bit_cast<typename Bare::State>(expected);
    for (std::size_t k = 0; k < state.size(); ++k) {
      if (!(std::abs(columns.next[k * columns.count + i] - members[k]) < kTolerance * Bare::kGreatest[k])) return false;
    }
  }
  return true;
}

template <typename Bare>
void step_bare(benchmark::State& state, std::size_t environments) {
  Columns<Bare> columns(environments);
  columns.step();
  if (!steps_like_environment(columns)) {
    state.SkipWithError("the bare dynamics are not the environment's");
    return;
  }
  for (auto _ : state) {
    columns.step();
    benchmark::ClobberMemory();
  }
  set_rate(state, "steps/s", static_cast<double>(state.iterations()) * static_cast<double>(environments));
}

template <typename Bare>
void register_dynamics(const std::string& subject) {
  for (const std::size_t environments : {256, 1024, 4096}) {
    const std::string name = "limit/" + subject + "/" + std::string(Bare::Environment::kName) +
                             "/environments:" + std::to_string(environments);
    benchmark::RegisterBenchmark(name.c_str(), step_bare<Bare>, environments)
        ->ThreadRange(1, usable_cores())
        ->UseRealTime();
  }
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  prl::register_dynamics<prl::BareCartPole>("stepping");
  prl::register_dynamics<prl::BareAcrobot>("stepping");
  prl::register_dynamics<prl::BareMountainCar<prl::MountainCar<float>>>("stepping");
  prl::register_dynamics<prl::BareMountainCar<prl::MountainCarContinuous<float>>>("stepping");
  prl::register_dynamics<prl::BarePendulum>("stepping");
  prl::register_dynamics<prl::AnyAngleCartPole>("stepping_any_angle");
  return prl::run_benchmarks(argc, argv);
}
