// The file of --trace, and the gathering of all ranks' events.
#pragma once

#include <filesystem>

namespace prl {

class MpiSession;

// Starts the trace. Each of the ranks gets an equal share of its events.
void trace_into(const std::filesystem::path& file, int ranks);
// Writes the events of this process and its children to the trace file.
void write_trace();
// Gathers and writes the events of all ranks, which all call it. It must come before MPI ends, since a launcher that got
// a signal kills all ranks once one has exited.
void write_trace(const MpiSession& session);

}  // namespace prl
