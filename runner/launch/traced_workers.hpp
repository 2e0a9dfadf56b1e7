// Rollout workers that note their work in the trace, and the gathering of all ranks' events.
#pragma once

#include "core/actor.hpp"
#include "runner/io/trace_file.hpp"

namespace prl {

class MpiSession;

// Without a trace, the factories as they are.
ActorFactory traced(ActorFactory actors);
EnvironmentBatchFactory traced(EnvironmentBatchFactory batches);

// Collective. Ranks' clocks are aligned at a barrier.
void gather_trace(const MpiSession& session);
// Of the run that has ended: of all its ranks, or of this process and its children.
Trace whole_trace();

}  // namespace prl
