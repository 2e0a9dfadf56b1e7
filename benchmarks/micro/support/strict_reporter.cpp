#include "benchmarks/micro/support/strict_reporter.hpp"

#include <algorithm>
#include <cmath>
#include <ctime>
#include <optional>
#include <sstream>
#include <string>

namespace prl {
namespace {

using Run = benchmark::BenchmarkReporter::Run;

// The CPU time travels as a counter, so that the library computes its mean and deviation.
constexpr const char* kCpuCounter = "cpu_seconds";
constexpr std::string_view kNotRun = "not run: ";  // see skip_as_not_run()

// The error of a failed run. This is a template because Google Benchmark 1.8 renamed these members.
std::optional<std::string> error_of(const auto& run) {
  if constexpr (requires { run.error_occurred; }) {
    if (run.error_occurred) return run.error_message;
  } else {
    if (run.skipped == decltype(run.skipped)::SkippedWithError) return run.skip_message;
  }
  return std::nullopt;
}

bool is_percentage(const Run& run) {
  return run.run_type == Run::RT_Aggregate && run.aggregate_unit == benchmark::kPercentage;
}

void take_cpu_time(Run& run) {
  const auto counter = run.counters.find(kCpuCounter);
  if (counter == run.counters.end()) return;
  run.cpu_accumulated_time = counter->second.value;
  if (!is_percentage(run)) run.cpu_accumulated_time *= static_cast<double>(run.iterations);
  run.counters.erase(counter);
}

// JSON has neither NaN nor infinity. A coefficient of variation of 0/0 becomes 0; other such counters are dropped.
void make_finite(Run& run) {
  if (is_percentage(run)) {
    if (std::isnan(run.real_accumulated_time)) run.real_accumulated_time = 0.0;
    if (std::isnan(run.cpu_accumulated_time)) run.cpu_accumulated_time = 0.0;
    for (auto& [name, counter] : run.counters) {
      if (std::isnan(counter.value)) counter.value = 0.0;
    }
  }
  std::erase_if(run.counters, [](const auto& counter) { return !std::isfinite(counter.second.value); });
}

// Pads short CSV lines with commas, since the library ends the line of a skipped row before the counters' columns.
void write_with_full_lines(const std::string& csv, std::ostream& out) {
  std::size_t header_commas = 0;
  std::size_t commas = 0;
  bool quoted = false;
  for (const char character : csv) {
    if (character == '"') quoted = !quoted;
    if (character == ',' && !quoted) ++commas;
    if (character == '\n' && !quoted) {
      header_commas = std::max(header_commas, commas);
      out << std::string(header_commas - commas, ',');
      commas = 0;
    }
    out << character;
  }
}

}  // namespace

double process_cpu_seconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

void set_cpu_seconds(benchmark::State& state, double seconds) {
  state.counters[kCpuCounter] = benchmark::Counter(seconds, benchmark::Counter::kAvgIterations);
}

bool StrictReporter::ReportContext(const Context& context) {
  inner_.SetOutputStream(&GetOutputStream());
  inner_.SetErrorStream(&GetErrorStream());
  // In a file the context would stand above the CSV's header.
  if (csv_ && &GetOutputStream() == &GetErrorStream()) return true;
  return inner_.ReportContext(context);
}

void StrictReporter::ReportRuns(const std::vector<Run>& reported) {
  std::vector<Run> runs = reported;
  for (Run& run : runs) {
    const std::optional<std::string> error = error_of(run);
    if (error && !error->starts_with(kNotRun)) failures_.insert(run.benchmark_name() + ": " + *error);
    take_cpu_time(run);
    make_finite(run);
  }
  if (csv_) {
    csv_rows_.insert(csv_rows_.end(), runs.begin(), runs.end());
  } else {
    inner_.ReportRuns(runs);
  }
}

void StrictReporter::write_csv() {
  for (Run& run : csv_rows_) {
    if (!is_percentage(run)) continue;
    // Version 1.7 scales a coefficient of variation as if it were a time. This cancels that in every version.
    const double scale = benchmark::GetTimeUnitMultiplier(run.time_unit) / static_cast<double>(run.iterations);
    run.aggregate_unit = benchmark::kTime;
    run.real_accumulated_time /= scale;
    run.cpu_accumulated_time /= scale;
  }
  std::ostringstream csv;
  inner_.SetOutputStream(&csv);
  inner_.ReportRuns(csv_rows_);
  inner_.SetOutputStream(&GetOutputStream());
  write_with_full_lines(csv.str(), GetOutputStream());
}

void StrictReporter::Finalize() {
  if (csv_) write_csv();
  inner_.Finalize();
  if (!GetOutputStream().flush()) failures_.insert("the results could not be written");
}

}  // namespace prl
