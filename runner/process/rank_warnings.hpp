// The ranks of an MPI job notice the same things about an environment, and the user hears each once.
#pragma once

#include "envs/runtime/environment_warnings.hpp"
#include "parallel/transport/lifeline.hpp"

namespace prl {

class MpiSession;

// Lets only rank 0 and `first_actor`, the first rank with environments, print their warnings during the run.
void quieten_later_ranks(EnvironmentWarnings& warnings, int rank, int first_actor);

// Gathers the warnings of all ranks on rank 0, which prints the new ones. All ranks call it after the run.
void gather_warnings(EnvironmentWarnings& warnings, const MpiSession& session, int first_actor);

// A spawned actor is no rank of the learner's job and may not live to the end, so it sends each warning at once.
void send_warnings_to_learner(EnvironmentWarnings& warnings, const LifelineCall& line);

// A handler that raises in the learner the warnings that its spawned actors send.
TextHandler receiver_of_warnings(EnvironmentWarnings& warnings);

}  // namespace prl
