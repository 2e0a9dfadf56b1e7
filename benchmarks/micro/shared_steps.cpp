// An optimiser's step on 135,000 parameters (two separate 256x256 networks): on the learner's own, and on parameters that
// learners share without locks, by one thread alone or by two at the same time.
//
//   step/own/rmsprop|adam                     the plain step
//   step/shared/rmsprop|adam/threads:1|2      a push onto shared parameters and averages; each thread pushes its own
//   step/pull/threads:1|2                     a copy of the shared parameters
//
// An iteration is a step or copy by any of the threads: two at the same time show half of what one of them takes.
#include <string>
#include <utility>

#include "benchmarks/loops/optimiser_step.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "parallel/agree/hogwild_parameters.hpp"

namespace prl {
namespace {

constexpr std::size_t kParameters = 135000;
constexpr int kMostThreads = 2;

// A step reads the gradient, the parameters and the averages that the rule keeps, and writes all but the gradient.
void require_step(benchmark::State& state, OptimiserKind kind) {
  constexpr double kVectorBytes = sizeof(float) * kParameters;
  const double kept = kind == OptimiserKind::kAdam ? 3.0 : 2.0;
  require(state, {.read_bytes = (kept + 1.0) * kVectorBytes,
                  .written_bytes = kept * kVectorBytes,
                  .span_bytes = (kept + 1.0) * kVectorBytes});
}

void measure_steps(benchmark::State& state, OptimiserKind kind, const SharedParameters* shared) {
  OptimiserLoop loop(kind, kParameters, shared);
  while (state.KeepRunning()) {
    loop.once();
    benchmark::ClobberMemory();
  }
  set_rate(state, "updates/s", static_cast<double>(state.iterations()));
  require_step(state, kind);
}

// The threads of one measurement push onto the same parameters.
HogwildParameters& shared_parameters() {
  static HogwildParameters parameters(kMostThreads, kParameters, AverageSharing::kShared);
  return parameters;
}

void step_shared(benchmark::State& state, OptimiserKind kind) {
  measure_steps(state, kind, &shared_parameters().shared(state.thread_index()));
  label_oversubscribed(state, state.threads());
}

void pull(benchmark::State& state) {
  AlignedBuffer<float> copy(kParameters);
  while (state.KeepRunning()) {
    shared_parameters().load(copy.span());
    benchmark::ClobberMemory();
  }
  set_rate(state, "updates/s", static_cast<double>(state.iterations()));
  constexpr double kBytes = sizeof(float) * kParameters;
  require(state, {.read_bytes = kBytes, .written_bytes = kBytes, .span_bytes = 2.0 * kBytes});
  label_oversubscribed(state, state.threads());
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  using namespace prl;
  for (const auto& [name, kind] : {std::pair{"rmsprop", OptimiserKind::kRmsProp}, {"adam", OptimiserKind::kAdam}}) {
    benchmark::RegisterBenchmark((std::string("step/own/") + name).c_str(), [kind = kind](benchmark::State& state) {
      measure_steps(state, kind, nullptr);
    })->Unit(benchmark::kMicrosecond);
    benchmark::RegisterBenchmark((std::string("step/shared/") + name).c_str(),
                                 [kind = kind](benchmark::State& state) { step_shared(state, kind); })
        ->ThreadRange(1, kMostThreads)
        ->UseRealTime()
        ->Unit(benchmark::kMicrosecond);
  }
  benchmark::RegisterBenchmark("step/pull", pull)
      ->ThreadRange(1, kMostThreads)
      ->UseRealTime()
      ->Unit(benchmark::kMicrosecond);
  return run_benchmarks(argc, argv);
}
