// Memory that the MPI ranks of a host share: what forked processes do in a SharedRegion works between ranks as it is.
//
// An MPI-3 shared window would do the same (Hoefler et al., "MPI + MPI: a new hybrid approach to parallel programming with
// MPI plus shared memory", 2013, section 2), but has to be freed by all ranks together, which a failed one can't.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "parallel/transport/mpi/mpi_session.hpp"
#include "parallel/transport/shared_region.hpp"

namespace prl {

// Collective. The first rank of each host reserves `bytes` bytes of zeros and makes the objects in them; the host's others may
// use those after the next barrier. `purpose` is named in errors. Throws std::runtime_error where there is no memory.
std::unique_ptr<SharedRegion> share_region_on_host(const MpiSession& session, std::string_view purpose,
                                                   std::size_t bytes);

// The same for all ranks of the job. Throws std::runtime_error also where one is on another host.
std::unique_ptr<SharedRegion> share_region(const MpiSession& session, std::string_view purpose, std::size_t bytes);

}  // namespace prl
