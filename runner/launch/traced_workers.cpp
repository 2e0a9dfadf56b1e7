#include "runner/launch/traced_workers.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "parallel/transport/mpi/mpi_collectives.hpp"
#include "runner/io/trace_file.hpp"

namespace prl {
namespace {

std::filesystem::path trace_file;

Trace own_trace() {
  const std::span<const TraceEvent> own = traced_events();
  return {{own.begin(), own.end()}, dropped_trace_events()};
}

void save(const Trace& trace) {
  save_trace(trace_file, trace);
  if (trace.dropped > 0) fmt::print(stderr, "prl: warning: the trace was full and holds only the start of the run\n");
}

}  // namespace

void trace_into(const std::filesystem::path& file, int ranks) {
  trace_file = file;
  start_trace(kMostTraceEvents / area(std::max(1, ranks), 1));
}

void write_trace() { save(own_trace()); }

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
  if (session.rank() == 0) save(all);
}

}  // namespace prl
