// A probe that CMake runs. Two threads report one second and one item each, and the probe prints whether the installed
// Google Benchmark adds their seconds up for the time, and for a rate.
#include <benchmark/benchmark.h>

#include <iostream>
#include <vector>

namespace {

class Probe final : public benchmark::BenchmarkReporter {
 public:
  bool ReportContext(const Context& /*context*/) override { return true; }
  void ReportRuns(const std::vector<Run>& runs) override {
    if (runs.empty() || runs.front().run_type != Run::RT_Iteration) return;
    std::cout << "PRL_TIMES_SUM_THREADS=" << (runs.front().real_accumulated_time > 1.5)
              << ";PRL_RATES_SUM_THREADS=" << (runs.front().counters.at("rate").value < 1.5);
  }
};

void one_second(benchmark::State& state) {
  while (state.KeepRunning()) state.SetIterationTime(1.0);
  state.counters["rate"] = benchmark::Counter(1.0, benchmark::Counter::kIsRate);
}

BENCHMARK(one_second)->Threads(2)->Iterations(1)->Repetitions(1)->UseManualTime();

}  // namespace

int main() {
  Probe probe;
  benchmark::RunSpecifiedBenchmarks(&probe, ".");
}
