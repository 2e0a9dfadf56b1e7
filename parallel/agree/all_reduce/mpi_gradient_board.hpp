// Gradients of MPI ranks that are all on one host, joined in memory that they share as by forked processes
// (shared_gradients.hpp), without a message.
#pragma once

#include <cstddef>

#include "parallel/agree/all_reduce/gradient_board.hpp"
#include "parallel/agree/all_reduce/shared_gradients.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"

namespace prl {

// Collective: a board with `shards_per_rank` gradients a rank, ready for use. Throws std::runtime_error where a rank is on another host or
// there is no memory.
GradientBoard make_board_of_ranks(const MpiSession& session, std::size_t parameter_count, int shards_per_rank = 1);

// How a rank waits for the others there.
Waiter waiter_on_board(const MpiSession& session);

}  // namespace prl
