#include "runner/io/trace_file.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cmath>
#include <limits>
#include <map>
#include <string>

#include "runner/io/atomic_file.hpp"

namespace prl {
namespace {

std::atomic<bool> trace_withheld = false;

}  // namespace

void withhold_trace() { trace_withheld.store(true); }

void save_trace(const std::filesystem::path& path, const Trace& trace) {
  if (trace_withheld.load()) return;
  constexpr std::array kNames = {"collect", "learn", "transfer", "evaluate"};
  std::map<std::array<int, 3>, std::vector<TraceEvent>> tracks;
  double start = std::numeric_limits<double>::infinity();
  for (const TraceEvent& event : trace.events) {
    if (event.process == 0) continue;  // its worker was killed while writing it
    tracks[{event.rank, event.process, event.thread}].push_back(event);
    start = std::min(start, event.begin);
  }
  std::vector<std::string> lines;
  int process = -1;
  int thread = 0;
  std::array<int, 3> before = {-1, -1, -1};
  for (const auto& [key, events] : tracks) {
    const bool same_process = key[0] == before[0] && key[1] == before[1];
    process += same_process ? 0 : 1;
    thread = same_process ? thread + 1 : 0;
    before = key;
    lines.push_back(fmt::format(
        R"({{"name":"thread_name","ph":"M","pid":{0},"tid":{1},"args":{{"name":"process {0}, thread {1}"}}}})", process,
        thread));
    const auto add = [&](const char* name, double begin, double end) {
      // Both ends are rounded, and not the length, or an event could reach into the next one.
      const double from = std::round(1e8 * (begin - start));
      const double to = std::round(1e8 * (end - start));
      lines.push_back(fmt::format(R"({{"name":"{}","ph":"X","pid":{},"tid":{},"ts":{:.2f},"dur":{:.2f}}})", name,
                                  process, thread, from / 100, (to - from) / 100));
    };
    double idle_since = start;
    for (const TraceEvent& event : events) {
      if (event.begin > idle_since) add("wait", idle_since, event.begin);
      add(kNames.at(static_cast<std::size_t>(event.activity)), event.begin, event.end);
      idle_since = event.end;
    }
  }
  write_file_atomically(path, fmt::format("{{\"otherData\":{{\"dropped_events\":{}}},\"traceEvents\":[\n{}\n]}}\n",
                                          trace.dropped, fmt::join(lines, ",\n")));
}

}  // namespace prl
