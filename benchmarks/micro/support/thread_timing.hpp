// Gives threaded benchmarks the meaning of Google Benchmark 1.7 in every version: time is wall-clock time divided by
// the iterations of all threads, and a rate is the work of all threads divided by wall-clock time.
#pragma once

#include <string>
#include <vector>

namespace prl {

// Runs the selected benchmarks and reports them so, on the terminal and in the file that `arguments` may name.
// Returns the exit status: 1 if a row failed, 2 if the filter matches nothing.
int run_with_wall_clock_timing(const std::vector<std::string>& arguments);

}  // namespace prl
