// MPI ranks that run freely, each with a learner and environments of its own: with ranks beside them that serve
// parameters (parallel/agree/server/mpi_parameter_server.hpp), of which the first also hands out segments, or averaging in
// pairs (parallel/agree/gossip/mpi_pair_averaging.hpp).
#pragma once

#include "runner/launch/cell_assembly.hpp"
#include "runner/launch/cell_parts.hpp"

namespace prl {

class MpiSession;

// A rank's part; on rank 0 learner_main is called. All ranks call it.
void learn_freely_as_rank(const CellParts& parts, MpiSession& session, const LearnerMain& learner_main);

}  // namespace prl
