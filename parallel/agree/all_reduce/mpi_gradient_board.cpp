#include "parallel/agree/all_reduce/mpi_gradient_board.hpp"

#include "parallel/transport/mpi/mpi_error.hpp"
#include "parallel/transport/mpi/mpi_shared_region.hpp"

namespace prl {

GradientBoard make_board_of_ranks(const MpiSession& session, std::size_t parameter_count, int shards_per_rank) {
  const std::size_t bytes = GradientBoard::bytes_for(session.size(), shards_per_rank, parameter_count);
  GradientBoard board(share_region(session, "parameters and gradients", bytes), session.size(), shards_per_rank,
                      parameter_count);
  check_mpi(MPI_Barrier(session.communicator()), "start together");
  return board;
}

Waiter waiter_on_board(const MpiSession& session) {
  return {session.ranks_on_host() <= session.cores_on_host() ? kSpinSeconds : 0.0, {}};
}

}  // namespace prl
