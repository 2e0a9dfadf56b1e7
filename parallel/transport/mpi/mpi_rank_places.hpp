// Where the ranks of an MPI job run.
#pragma once

#include <sched.h>

#include <array>
#include <climits>
#include <vector>

namespace prl {

// Sent between ranks as bytes.
struct RankPlace {
  std::array<char, HOST_NAME_MAX + 1> host{};
  cpu_set_t cpus{};       // that the rank is pinned to
  int cores_of_host = 1;  // physical, of all ranks on the host together
};

// Of the calling thread.
RankPlace current_place();

// By rank, as the last MpiSession found them at its start. Only rank 0 has them.
const std::vector<RankPlace>& rank_places();

// Collective. It bypasses the transport, so its bytes are not counted.
void gather_rank_places(int rank, int ranks);

}  // namespace prl
