// Where the ranks of an MPI job run.
#pragma once

#include <sched.h>

#include <array>
#include <climits>
#include <vector>

namespace prl {

// One rank's host and CPUs. Ranks send this struct as raw bytes.
struct RankPlace {
  std::array<char, HOST_NAME_MAX + 1> host{};
  cpu_set_t cpus{};       // the CPUs that the rank is pinned to
  int cores_of_host = 1;  // the physical cores of all ranks on the host together
};

// The host and CPUs of the calling thread.
RankPlace current_place();

// Every rank's place, as the last MpiSession found it at its start. Only rank 0 has the list.
const std::vector<RankPlace>& rank_places();

// Gathers the places on rank 0. All ranks must call this. It bypasses the transport, so its bytes are not counted.
void gather_rank_places(int rank, int ranks);

}  // namespace prl
