#include "benchmarks/micro/support/thread_timing.hpp"

#include <benchmark/benchmark.h>

#include <iostream>
#include <memory>

#include "benchmarks/micro/support/flags.hpp"
#include "benchmarks/micro/support/strict_reporter.hpp"

namespace prl {
namespace {

using Reporter = benchmark::BenchmarkReporter;

// CMake sets these macros from the output of thread_timing_probe.cpp.
constexpr bool kTimesSumThreads = PRL_TIMES_SUM_THREADS != 0;
constexpr bool kRatesSumThreads = PRL_RATES_SUM_THREADS != 0;

class WallClockReporter final : public Reporter {
 public:
  explicit WallClockReporter(Reporter& inner) : inner_(inner) {}

  bool ReportContext(const Context& context) override {
    inner_.SetOutputStream(&GetOutputStream());
    inner_.SetErrorStream(&GetErrorStream());
    return inner_.ReportContext(context);
  }

  void ReportRuns(const std::vector<Run>& reported) override {
    std::vector<Run> runs = reported;
    for (Run& run : runs) {
      if (run.run_type == Run::RT_Aggregate && run.aggregate_unit == benchmark::kPercentage) continue;
      [[maybe_unused]] const auto threads = static_cast<double>(run.threads);
      if (kTimesSumThreads) run.real_accumulated_time /= threads;
      // Rates over CPU time use the sum over threads in every version.
      if (!kRatesSumThreads || run.run_name.time_type.empty()) continue;
      for (auto& [name, counter] : run.counters) {
        if ((static_cast<unsigned>(counter.flags) & unsigned{benchmark::Counter::kIsRate}) != 0)
          counter.value *= threads;
      }
    }
    inner_.ReportRuns(runs);
  }

  void Finalize() override { inner_.Finalize(); }

 private:
  Reporter& inner_;
};

std::unique_ptr<Reporter> file_reporter(const std::string& format) {
  if (format == "console") return std::make_unique<benchmark::ConsoleReporter>(benchmark::ConsoleReporter::OO_None);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  if (format == "csv") return std::unique_ptr<Reporter>(new benchmark::CSVReporter);
#pragma GCC diagnostic pop
  return std::make_unique<benchmark::JSONReporter>();
}

}  // namespace

int run_with_wall_clock_timing(const std::vector<std::string>& arguments) {
  StrictReporter strict_terminal(*benchmark::CreateDefaultDisplayReporter(), benchmark_flag(arguments, "format"));
  WallClockReporter terminal(strict_terminal);
  const std::string file_format = benchmark_flag(arguments, "out_format");
  const auto writer = file_reporter(file_format);
  StrictReporter strict_file(*writer, file_format);
  WallClockReporter file(strict_file);
  const bool writes_file = !benchmark_flag(arguments, "out").empty();
  if (benchmark::RunSpecifiedBenchmarks(&terminal, writes_file ? &file : nullptr) == 0) {
    std::cerr << "--benchmark_list_tests prints the full names, many of which end in /real_time or /manual_time.\n";
    return 2;
  }
  std::set<std::string> failures = strict_terminal.failures();
  failures.insert(strict_file.failures().begin(), strict_file.failures().end());
  for (const std::string& failure : failures) std::cerr << "prl: " << failure << '\n';
  return failures.empty() ? 0 : 1;
}

}  // namespace prl
