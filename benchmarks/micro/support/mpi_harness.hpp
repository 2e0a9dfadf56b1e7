// Benchmarks of MPI ranks, in programs that also have benchmarks of one process.
//
// A benchmark of N ranks has `/mpi` and `ranks:N`, `workers:N` or `members:N` in its name. Every program lists its own;
// they run where it was started by `mpirun -n N`, and everywhere else are skipped with that hint. Under mpirun nothing
// else runs.
//
// Rank 0 alone obeys Google Benchmark's flags, prints and writes. Before each run it tells the other ranks the row and the
// number of iterations. MPI stays initialised from the first row to the last, and a row's own MpiSession joins it.
#pragma once

#include <benchmark/benchmark.h>

#include <functional>
#include <string>

#include "parallel/transport/mpi/mpi_session.hpp"

namespace prl {

using BenchmarkFunction = std::function<void(benchmark::State&)>;

// Who reads the clock: Google Benchmark, or the benchmark itself.
enum class Clock { kWall, kManual };

// A benchmark of this process, its threads and its children. Not registered under mpirun.
void register_local(const std::string& name, const BenchmarkFunction& function, Clock clock = Clock::kWall);

// A benchmark of `ranks` ranks, of which `function` is called on each. Under mpirun its name ends in
// `/iterations:N/manual_time`, as in stored results. N only names the row: the flags decide how many iterations run.
void register_mpi(const std::string& name, int ranks, benchmark::IterationCount iterations,
                  const BenchmarkFunction& function);

// For benchmarks that start and end MPI themselves, which a process can do once: false, with an error that says so,
// where it was done.
bool can_start_mpi(benchmark::State& state);

// run_benchmarks() (benchmarks/micro/support/harness.hpp) on rank 0, which the other ranks follow.
int run_benchmarks_of_ranks(int argc, char** argv);

// Runs the benchmark in batches of `batch` iterations that all ranks begin together, and takes the slowest rank's time of
// each. The last batch may be shorter.
void measure_ranks(benchmark::State& state, const MpiSession& session, benchmark::IterationCount batch,
                   const std::function<void(benchmark::IterationCount)>& run);

// The same for a loop whose once() is an iteration.
template <typename Loop>
void measure_loop_of_ranks(benchmark::State& state, const MpiSession& session, benchmark::IterationCount batch,
                           Loop& loop) {
  measure_ranks(state, session, batch, [&loop](benchmark::IterationCount iterations) {
    for (benchmark::IterationCount i = 0; i < iterations; ++i) loop.once();
  });
}

}  // namespace prl
