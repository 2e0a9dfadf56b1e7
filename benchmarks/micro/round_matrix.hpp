// What the rows of round_matrix.cpp share with those of costly_rounds.cpp.
#pragma once

#include <benchmark/benchmark.h>

#include <string>

#include "runner/cli/tabular_options.hpp"
#include "runner/cli/train_options.hpp"
#include "runner/config/cell_matrix.hpp"

namespace prl {

// The steps between synchronisations of a worker whose agents have a table of their own.
inline constexpr int kLocalAgentSteps = 256;

// The options of the cell's row with cheap steps.
TrainOptions options_of(const Cell& cell, int workers);

// Times rounds that all do the same work.
void measure(benchmark::State& state, RunConfiguration c);

// Registers STEM/workers:1SUFFIX for a GPU, and the same with its kernels on the host.
void register_gpu(const std::string& stem, TrainOptions options, const std::string& suffix = "");

// Times 16,384 updates of a table in each iteration.
void measure_table(benchmark::State& state, TabularOptions options);

// Registers the rows of costly_rounds.cpp.
void register_costly_rounds();

}  // namespace prl
