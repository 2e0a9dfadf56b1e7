// A reporter that prints nothing, for a process that only takes part in another's measurement.
#pragma once

#include <benchmark/benchmark.h>

#include <ostream>
#include <vector>

namespace prl {

class SilentReporter final : public benchmark::BenchmarkReporter {
 public:
  SilentReporter() {
    SetOutputStream(&nowhere_);
    SetErrorStream(&nowhere_);
  }
  // Returning false would end the run.
  bool ReportContext(const Context& /*context*/) override { return true; }
  void ReportRuns(const std::vector<Run>& /*runs*/) override {}

 private:
  std::ostream nowhere_{nullptr};
};

}  // namespace prl
