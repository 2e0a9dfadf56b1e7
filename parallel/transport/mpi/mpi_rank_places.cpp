#include "parallel/transport/mpi/mpi_rank_places.hpp"

#include <unistd.h>

#include "parallel/transport/mpi/mpi_error.hpp"
#include "parallel/transport/usable_cores.hpp"

namespace prl {
namespace {

std::vector<RankPlace>& gathered_places() {
  static std::vector<RankPlace> places;
  return places;
}

}  // namespace

RankPlace current_place() {
  RankPlace place;
  ::gethostname(place.host.data(), place.host.size());
  ::sched_getaffinity(0, sizeof(place.cpus), &place.cpus);
  place.cores_of_host = physical_cores(job_affinity());
  return place;
}

const std::vector<RankPlace>& rank_places() { return gathered_places(); }

void gather_rank_places(int rank, int ranks) {
  constexpr int kBytes = sizeof(RankPlace);
  const RankPlace place = current_place();
  if (rank == 0) gathered_places().resize(static_cast<std::size_t>(ranks));
  check_mpi(MPI_Gather(&place, kBytes, MPI_BYTE, gathered_places().data(), kBytes, MPI_BYTE, 0, MPI_COMM_WORLD),
            "tell where the ranks run");
}

}  // namespace prl
