// A run's timeline in the Chrome trace event format, which Perfetto and `prl plot` read.
#pragma once

#include <filesystem>

#include "core/process/trace.hpp"

namespace prl {

class MpiSession;

// Starts the trace. Each of the ranks gets an equal share of its events.
void trace_into(const std::filesystem::path& file, int ranks);
// Writes the events of this process and its children to the trace file.
void write_trace();
// Gathers and writes the events of all ranks, which all call it. It must come before MPI ends, since a launcher that got
// a signal kills all ranks once one has exited.
void write_trace(const MpiSession& session);

// Makes write_trace() write nothing in this process, whose run has finished no round.
void withhold_trace();

}  // namespace prl
