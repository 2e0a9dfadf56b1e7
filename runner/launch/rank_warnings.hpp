// The ranks of an MPI job notice the same things about an environment, and the user hears each once.
#pragma once

#include "envs/runtime/environment_warnings.hpp"
#include "parallel/transport/lifeline.hpp"

namespace prl {

class MpiSession;

// Before the run. Only rank 0 and `first_actor`, the first rank with environments, print what they notice at once.
void quieten_later_ranks(EnvironmentWarnings& warnings, int rank, int first_actor);

// All ranks call it after the run. Rank 0 then has the warnings of all, and has printed those that nobody had.
void gather_warnings(EnvironmentWarnings& warnings, const MpiSession& session, int first_actor);

// A spawned actor is no rank of the learner's job and may not live to the end, so it sends each warning at once.
void send_warnings_to_learner(EnvironmentWarnings& warnings, const LifelineCall& line);

// Raises in the learner what its spawned actors send.
TextHandler receiver_of_warnings(EnvironmentWarnings& warnings);

}  // namespace prl
