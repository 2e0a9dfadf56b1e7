#include "benchmarks/gpu/report.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdio>
#include <utility>

namespace prl::gpu {
namespace {

std::string text(double number) {
  // As Python reads them.
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number > 0.0 ? "Infinity" : "-Infinity";
  char buffer[32];
  std::snprintf(buffer, sizeof buffer, "%.9g", number);
  return buffer;
}

}  // namespace

void Report::time(const std::string& name, double seconds, const std::string& rate, double amount,
                  const std::string& label) {
  const std::string labelled = label.empty() ? "" : ", \"label\": \"" + label + "\"";
  add("{\"name\": \"" + name + "\", \"run_type\": \"iteration\", \"real_time\": " + text(seconds * 1e9) +
      ", \"cpu_time\": " + text(seconds * 1e9) + ", \"time_unit\": \"ns\", \"" + rate +
      "\": " + text(amount / seconds) + labelled + "}");
}

void Report::check(const std::string& name, bool good, double difference) {
  all_good_ = all_good_ && good;
  add("{\"name\": \"check/" + name + "\", \"run_type\": \"check\", \"error_occurred\": " + (good ? "false" : "true") +
      ", \"error_message\": \"check failed\", \"difference\": " + text(difference) +
      ", \"real_time\": 0, \"cpu_time\": 0, \"time_unit\": \"ns\"}");
}

void Report::add(std::string line) {
  std::fprintf(stderr, "%s\n", line.c_str());
  lines_.push_back(std::move(line));
}

bool Report::print(const std::string& context) const {
  std::printf("{\"context\": %s,\n \"benchmarks\": [\n", context.c_str());
  for (std::size_t n = 0; n < lines_.size(); ++n) {
    std::printf("  %s%s\n", lines_[n].c_str(), n + 1 < lines_.size() ? "," : "");
  }
  std::printf(" ]}\n");
  return all_good_;
}

double median_of(int launches, const std::function<double()>& launch) {
  launch();
  std::vector<double> seconds;
  for (int n = 0; n < launches; ++n) seconds.push_back(launch());
  std::sort(seconds.begin(), seconds.end());
  return seconds[seconds.size() / 2];
}

double largest_difference(const std::vector<float>& a, const std::vector<float>& b) {
  double largest = 0.0;
  for (std::size_t n = 0; n < a.size(); ++n) {
    const double apart = std::abs(static_cast<double>(a[n]) - static_cast<double>(b[n]));
    if (std::isnan(apart)) return apart;
    largest = std::max(largest, apart);
  }
  return largest;
}

}  // namespace prl::gpu
