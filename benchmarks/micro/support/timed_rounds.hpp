// Rows of whole training rounds, in any algorithm and parallel mode.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "benchmarks/micro/support/isolated_rounds.hpp"
#include "benchmarks/micro/support/mpi_harness.hpp"
#include "runner/config/cell_matrix.hpp"

namespace prl {

// The mode's name in a row: the collection mode, then the suffixes that benchmarks/micro/training_round.cpp lists.
std::string mode_name(const ParallelMode& mode);

// Sets the configuration's parallel mode and number of workers.
void set_mode(const ParallelMode& mode, int workers, RunConfiguration& configuration);

// Calls `run` to measure the seconds of each iteration, on this MPI rank or else in a child process, and reports them.
// Returns false if the row was skipped.
bool time_iterations(benchmark::State& state, bool mpi, const std::function<void(RoundMeasurements&)>& run);

// kAgainstSerial repeats the rounds in the serial mode, untimed and without step costs, and fails the row unless both
// runs end with the same parameters. It suits synchronous rollout workers.
enum class RoundCheck : std::uint8_t { kNone, kAgainstSerial };

// Times the configuration's rounds after its warm-up rounds. Returns false if the row was skipped.
bool time_rounds(benchmark::State& state, RunConfiguration configuration, RoundCheck check = RoundCheck::kNone);

// Registers the row STEM/workers:W[/ranks:N]SUFFIX. `ranks` is 0 without MPI.
void register_workers(const std::string& stem, int workers, int ranks, const std::string& suffix,
                      const BenchmarkFunction& function);

// The worker counts to time: 2, 4, 8 and so on up to the physical cores, or under mpirun those that fit the ranks.
std::set<int> worker_counts();

// Registers the rows of `mode` with more than two workers, except the counts in `present`. `configure` gives the run
// with up to two workers, which has `environments` environments. If the workers cannot share these evenly, the row gets
// more of them and ends in /environments:N. The serial mode gets a row for each such N. `cost` precedes that ending.
void register_sweep(const std::string& stem, const ParallelMode& mode, int environments, const std::set<int>& present,
                    const std::function<RunConfiguration()>& configure,
                    const std::function<void(benchmark::State&, const RunConfiguration&)>& measure,
                    const std::string& cost = "");

// Registers a row for every algorithm and mode of `prl list`, except PPO on the CPU (see round_matrix.cpp).
void register_round_matrix();

}  // namespace prl
