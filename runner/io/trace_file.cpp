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

#include "parallel/transport/mpi/mpi_collectives.hpp"
#include "runner/io/atomic_file.hpp"

namespace prl {
namespace {

// The most events that all ranks together may trace. With the waits between them, the file stays below 10 MB.
constexpr std::size_t kMostTraceEvents = 50'000;

struct Trace {
  std::vector<TraceEvent> events;
  std::uint64_t dropped = 0;
};

std::atomic<bool> trace_withheld = false;
std::filesystem::path trace_path;

Trace own_trace() {
  const std::span<const TraceEvent> own = traced_events();
  return {{own.begin(), own.end()}, dropped_trace_events()};
}

// Writes one track for each thread. The time between a thread's events is written as waiting.
void save_trace(const Trace& trace) {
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
  write_file_atomically(
      trace_path, fmt::format("{{\"otherData\":{{\"dropped_events\":{}}},\"traceEvents\":[\n{}\n]}}\n", trace.dropped,
                              fmt::join(lines, ",\n")));
  if (trace.dropped > 0) fmt::print(stderr, "prl: warning: the trace was full and holds only the start of the run\n");
}

}  // namespace

void withhold_trace() { trace_withheld.store(true); }

void trace_into(const std::filesystem::path& file, int ranks) {
  trace_path = file;
  start_trace(kMostTraceEvents / area(std::max(1, ranks), 1));
}

void write_trace() { save_trace(own_trace()); }

void write_trace(const MpiSession& session) {
  constexpr const char* kAction = "gather the trace";
  Trace own = own_trace();
  // The ranks' clocks are aligned at the second barrier, which finds every rank awake.
  for (int i = 0; i < 2; ++i) check_mpi(MPI_Barrier(session.communicator()), kAction);
  const double now = session.ranks_on_host() == session.size() ? 0.0 : trace_seconds();
  for (TraceEvent& event : own.events)
    event = {event.begin - now, event.end - now, session.rank(), event.process, event.thread, event.activity};
  Trace all;
  for (const std::vector<TraceEvent>& events : gather_on_rank_0<TraceEvent>(session, own.events)) {
    all.events.insert(all.events.end(), events.begin(), events.end());
  }
  check_mpi(MPI_Reduce(&own.dropped, &all.dropped, 1, MPI_UINT64_T, MPI_SUM, 0, session.communicator()), kAction);
  if (session.rank() == 0) save_trace(all);
}

}  // namespace prl
