// A run's timeline in the Chrome trace event format, which Perfetto and `prl plot` read.
#pragma once

#include <cstdint>
#include <filesystem>
#include <vector>

#include "core/process/trace.hpp"

namespace prl {

// The most events that all ranks together may trace. With the waits between them, the file stays below 10 MB.
inline constexpr std::size_t kMostTraceEvents = 50'000;

struct Trace {
  std::vector<TraceEvent> events;
  std::uint64_t dropped = 0;
};

// Writes one track for each thread. The time between a thread's events is written as waiting.
void save_trace(const std::filesystem::path& path, const Trace& trace);

// Makes save_trace() write nothing in this process, whose run has finished no round.
void withhold_trace();

}  // namespace prl
