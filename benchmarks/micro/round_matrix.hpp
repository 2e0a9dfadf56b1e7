// What the rows of round_matrix.cpp share with the other rows of training_round.
#pragma once

#include <benchmark/benchmark.h>

#include <optional>
#include <string>
#include <utility>

#include "benchmarks/micro/support/mpi_harness.hpp"
#include "runner/cli/configure.hpp"
#include "runner/config/cell_matrix.hpp"

namespace prl {

// The steps between synchronisations of a worker whose agents have a table of their own.
inline constexpr int kLocalAgentSteps = 256;

// The options of the cell's row with cheap steps.
Settings options_of(const Cell& cell, int workers);

void give_mode(const ParallelMode& mode, int workers, Settings& options);

// Times rounds that all do the same work.
void measure(benchmark::State& state, RunConfiguration c);

// Times the options' rounds, or skips the row with the reason why this machine cannot run them.
BenchmarkFunction rounds_of(const Settings& options);

// Registers ALGORITHM/round/autoSUFFIX, which is the options' run with --workers auto.
void register_auto(Settings options, const std::string& suffix);

// Registers STEM/workers:1SUFFIX for a GPU, and the same with its kernels on the host.
void register_gpu(const std::string& stem, Settings options, const std::string& suffix = "");

// Times 16,384 updates of a table in each iteration.
void measure_table(benchmark::State& state, Settings options);

// Registers the rows of costly_rounds.cpp.
void register_costly_rounds();

// Registers the rows of large_rounds.cpp.
void register_large_rounds();

// Registers the rows of step_cost_rounds.cpp.
void register_step_cost_rounds();

}  // namespace prl
