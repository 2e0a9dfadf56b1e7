#include "benchmarks/micro/support/thread_timing.hpp"

#include <benchmark/benchmark.h>

#include <cstdlib>
#include <memory>

namespace prl {
namespace {

using Reporter = benchmark::BenchmarkReporter;

// Found by thread_timing_probe.cpp.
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
      // Rates over CPU time have always used the sum.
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

// The library does not tell the values of its flags.
std::string flag(const std::vector<std::string>& arguments, const std::string& prefix, const char* variable) {
  const char* preset = std::getenv(variable);
  std::string value = preset != nullptr ? preset : "";
  for (const std::string& argument : arguments) {
    if (argument.starts_with(prefix)) value = argument.substr(prefix.size());
  }
  return value;
}

std::unique_ptr<Reporter> file_reporter(const std::string& format) {
  if (format == "console") return std::make_unique<benchmark::ConsoleReporter>(benchmark::ConsoleReporter::OO_None);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  if (format == "csv") return std::unique_ptr<Reporter>(new benchmark::CSVReporter);
#pragma GCC diagnostic pop
  return std::make_unique<benchmark::JSONReporter>();
}

}  // namespace

void run_with_wall_clock_timing(const std::vector<std::string>& arguments) {
  WallClockReporter terminal(*benchmark::CreateDefaultDisplayReporter());
  const auto format = file_reporter(flag(arguments, "--benchmark_out_format=", "BENCHMARK_OUT_FORMAT"));
  WallClockReporter file(*format);
  benchmark::RunSpecifiedBenchmarks(&terminal,
                                    flag(arguments, "--benchmark_out=", "BENCHMARK_OUT").empty() ? nullptr : &file);
}

}  // namespace prl
