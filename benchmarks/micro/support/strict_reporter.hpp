// Makes the output of Google Benchmark's reporters fit for strict JSON and CSV readers, and notices rows that fail.
#pragma once

#include <benchmark/benchmark.h>

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace prl {

// The CPU time of all threads of this process so far.
double process_cpu_seconds();

// Replaces the library's CPU time by `seconds` for all iterations. Rows that work outside the state's loop need this.
void set_cpu_seconds(benchmark::State& state, double seconds);

class StrictReporter final : public benchmark::BenchmarkReporter {
 public:
  // `format` is the one that `inner` writes.
  StrictReporter(benchmark::BenchmarkReporter& inner, std::string_view format) : inner_(inner), csv_(format == "csv") {}

  bool ReportContext(const Context& context) override;
  void ReportRuns(const std::vector<Run>& reported) override;
  void Finalize() override;

  // A line for each failed row, and for output that could not be written. A row that cannot run here is no failure.
  const std::set<std::string>& failures() const { return failures_; }

 private:
  void write_csv();

  benchmark::BenchmarkReporter& inner_;
  bool csv_;
  std::set<std::string> failures_;
  std::vector<Run> csv_rows_;  // held back, because the header needs the counters of all rows
};

}  // namespace prl
