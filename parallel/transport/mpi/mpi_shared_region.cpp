#include "parallel/transport/mpi/mpi_shared_region.hpp"

#include <stdexcept>
#include <string>

#include "parallel/transport/mpi/mpi_error.hpp"

namespace prl {
namespace {

void require_one_host(const MpiSession& session, std::string_view purpose) {
  if (session.ranks_on_host() == session.size()) return;
  throw std::runtime_error(std::string(purpose) + " can't lie in memory that all ranks share: of " +
                           std::to_string(session.size()) + " ranks " + std::to_string(session.ranks_on_host()) +
                           " are on this host; start all of them on one, or let them send messages");
}

}  // namespace

std::unique_ptr<SharedRegion> share_region_on_host(const MpiSession& session, std::string_view purpose,
                                                   std::size_t bytes) {
  std::unique_ptr<SharedRegion> region;
  SharedRegion::Handle handle;
  if (session.first_on_host()) {
    region = std::make_unique<SharedRegion>(purpose, bytes);
    handle = region->handle();
  }
  check_mpi(MPI_Bcast(&handle, sizeof(handle), MPI_BYTE, 0, session.host_communicator()), "share memory");
  if (!session.first_on_host()) region = std::make_unique<SharedRegion>(purpose, handle);
  return region;
}

std::unique_ptr<SharedRegion> share_region(const MpiSession& session, std::string_view purpose, std::size_t bytes) {
  // By one rank, so that one line says it: then the session ends the job.
  if (session.rank() == 0) require_one_host(session, purpose);
  return share_region_on_host(session, purpose, bytes);
}

}  // namespace prl
