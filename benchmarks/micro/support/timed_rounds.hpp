// Rows of whole training rounds, in any algorithm and parallel mode.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "benchmarks/micro/support/isolated_rounds.hpp"
#include "benchmarks/micro/support/mpi_harness.hpp"
#include "runner/config/cell_matrix.hpp"

namespace prl {

// The collection mode, and behind it what benchmarks/micro/training_round.cpp lists.
std::string mode_name(const ParallelMode& mode);

// Gives it that mode and as many workers.
void set_mode(const ParallelMode& mode, int workers, RunConfiguration& configuration);

// Has `run` fill in the seconds of the state's iterations, on this MPI rank or else in a child, and reports them. False if the
// row was skipped.
bool time_iterations(benchmark::State& state, bool mpi, const std::function<void(RoundMeasurements&)>& run);

// Times its rounds, after one that warms up. False if the row was skipped.
bool time_rounds(benchmark::State& state, RunConfiguration configuration);

// STEM/workers:W[/ranks:N]SUFFIX. `ranks` is 0 without MPI.
void register_workers(const std::string& stem, int workers, int ranks, const std::string& suffix,
                      const BenchmarkFunction& function);

// 2, 4, 8 and so on, and the machine's physical cores. Under mpirun, whatever fits the job's ranks.
std::set<int> worker_counts();

// Registers the rows of `mode` with more than two workers, except those in `present`. `configure` gives the run with up to
// two workers, which has so many `environments`. Where the workers cannot share these evenly, the row has more of them and
// ends in /environments:N. The serial mode gets a row for each such N.
void register_sweep(const std::string& stem, const ParallelMode& mode, int environments, const std::set<int>& present,
                    const std::function<RunConfiguration()>& configure,
                    const std::function<void(benchmark::State&, const RunConfiguration&)>& measure);

// The rows of every algorithm and mode of `prl list`, but for PPO's on the CPU (benchmarks/micro/round_matrix.cpp).
void register_round_matrix();

}  // namespace prl
