// Rounds collected by MPI ranks. A rank that collects for another serves until that has done, so its rounds can't be
// taken one at a time as other loops' iterations are.
#pragma once

#include "parallel/collect/collection_plan.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"

namespace prl {

// Allocations of this rank in `rounds` rounds after twice as many that are not counted: PPO's actors on Pendulum-v1,
// weights out, trajectories in. Collective.
long allocations_while_collecting(MpiSession& session, Broadcast broadcast, int rounds);

}  // namespace prl
