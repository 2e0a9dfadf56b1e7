// The work of one iteration that any implementation of a benchmark's subject must do. python/prl/bench/limits/bounds.py
// divides it by what `make limits` has measured of the machine: the column `share of the limit`.
#pragma once

#include <benchmark/benchmark.h>

#include "core/policies/network_layout.hpp"

namespace prl {

// All of the core that has most of it, since that core ends last.
struct RequiredWork {
  double flops = 0.0;            // of matrix products; a multiply-add counts as two
  double read_bytes = 0.0;       // one after the other, each once
  double written_bytes = 0.0;    // likewise
  double span_bytes = 0.0;       // that iterations go through again and again: decides which cache holds them
  double random_lines = 0.0;     // cache lines anywhere in the span
  double crossing_bytes = 0.0;   // that another worker has written
  double hand_overs = 0.0;       // between workers, one after the other
  double waiting_seconds = 0.0;  // for environments
  double overlapped_waiting_seconds = 0.0;  // likewise, while others compute
  int cores = 1;                            // at work at the same time
};

// Adds the work to the benchmark's counters (`work_flops`, ...). Threads that Google Benchmark has started share its
// iterations, so each has that part of the work. The flops are reduced by the share of terms that this thread's products
// have skipped since the last call.
void require(benchmark::State& state, RequiredWork work);

// `workers`, or the usable cores where those are fewer.
int cores_at_work(int workers);

// Flops of one row's way through all of a network's layers: two a weight.
double forward_flops(const NetworkLayout& layout);

// Of the forward pass and of both products of the backward pass, dW = x^T dy and dx = dy W^T. The observations' derivative
// is not needed.
double gradient_flops(const NetworkLayout& layout);

}  // namespace prl
