// One meaning for threaded benchmarks in every version of Google Benchmark, that of 1.7: time is wall-clock time over the
// iterations of all threads, and a rate is the work of all threads over wall-clock time.
#pragma once

#include <string>
#include <vector>

namespace prl {

// benchmark::RunSpecifiedBenchmarks() with that meaning, on the terminal and in the file that `arguments` may name.
// Returns the exit status: 1 if a row failed, 2 if the filter matches nothing.
int run_with_wall_clock_timing(const std::vector<std::string>& arguments);

}  // namespace prl
