// Rollout workers that note their work in the trace, and the gathering of all ranks' events.
#pragma once

#include <filesystem>

#include "core/actor.hpp"

namespace prl {

class MpiSession;

// Without a trace, the factories as they are.
ActorFactory traced(ActorFactory actors);
EnvironmentBatchFactory traced(EnvironmentBatchFactory batches);

// Starts the trace. Each of the ranks gets an equal share of its events.
void trace_into(const std::filesystem::path& file, int ranks);
// The events of this process and its children.
void write_trace();
// Collective. It comes before MPI ends, since a launcher that got a signal kills all ranks once one has exited.
void write_trace(const MpiSession& session);

}  // namespace prl
