// What every benchmark program does around its subject: Google Benchmark's flags, the context in its JSON, and counters
// in the units of the field.
#pragma once

#include <benchmark/benchmark.h>

#include <string>

namespace prl {

// Parses Google Benchmark's flags, runs what was registered, prints and writes it. Returns the exit status.
int run_benchmarks(int argc, char** argv);

// The same without a word and without a file, for a process that only takes part in another's measurement.
int run_benchmarks_silently(int argc, char** argv);

// Adds a rate over the measured time to the benchmark's counters, e.g. "steps/s".
void set_rate(benchmark::State& state, const std::string& unit, double count);

// Skips a row that this machine cannot run. python/prl/bench/results.py tells that from a failure.
inline void skip_as_not_run(benchmark::State& state, const std::string& reason) {
  state.SkipWithError(("not run: " + reason).c_str());
}

inline constexpr const char* kHostKernelsLabel = "kernels on the CPU, no GPU's speed";

// Marks a row whose workers are busy and more than there are cores: it says nothing of scaling.
void label_oversubscribed(benchmark::State& state, int busy_workers);

}  // namespace prl
