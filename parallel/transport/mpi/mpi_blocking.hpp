// Sends and receives that return once they are complete. They wait as the session does, and wake the rank at the other
// end, whereas MPI's own blocking calls would spin.
#pragma once

#include <span>

#include "parallel/transport/mpi/mpi_error.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"

namespace prl {

struct Envelope {
  bool arrived = false;
  int source = 0;
  int bytes = 0;
};

// `source` may be MPI_ANY_SOURCE.
inline Envelope look_for_message(const MpiSession& session, int source, int tag) {
  int arrived = 0;
  MPI_Status status;
  check_mpi(MPI_Iprobe(source, tag, session.communicator(), &arrived, &status), "look for a message");
  if (arrived == 0) return {};
  int bytes = 0;
  check_mpi(MPI_Get_count(&status, MPI_BYTE, &bytes), "look for a message");
  return {true, status.MPI_SOURCE, bytes};
}

inline void await_request(const MpiSession& session, MPI_Request& request) {
  session.waiting().until([&request] {
    int finished = 0;
    check_mpi(MPI_Test(&request, &finished, MPI_STATUS_IGNORE), "finish a message");
    return finished != 0;
  });
}

template <typename Value>
void send_values(const MpiSession& session, int to, int tag, std::span<const Value> values) {
  MPI_Request request = MPI_REQUEST_NULL;
  const auto bytes = static_cast<int>(values.size_bytes());
  check_mpi(MPI_Isend(values.data(), bytes, MPI_BYTE, to, tag, session.communicator(), &request), "send a message");
  session.ring(to);
  await_request(session, request);
}  // NOLINT(clang-analyzer-optin.mpi.MPI-Checker): it does not know that MPI_Test finishes a request

// `values` has room for at least as much as arrives.
template <typename Value>
void receive_values(const MpiSession& session, int from, int tag, std::span<Value> values) {
  MPI_Request request = MPI_REQUEST_NULL;
  const auto bytes = static_cast<int>(values.size_bytes());
  check_mpi(MPI_Irecv(values.data(), bytes, MPI_BYTE, from, tag, session.communicator(), &request),
            "receive a message");
  await_request(session, request);
  session.ring(from);  // NOLINT(clang-analyzer-optin.mpi.MPI-Checker): as above
}

}  // namespace prl
