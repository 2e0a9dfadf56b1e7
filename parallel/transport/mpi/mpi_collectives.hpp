// Typed collectives for what ranks report after a run. No ledger counts them.
//
// A waiting rank sleeps. MPI's blocking calls would spin, and take the cores that rank 0's final evaluation needs.
#pragma once

#include <span>
#include <type_traits>
#include <vector>

#include "parallel/transport/mpi/mpi_channel.hpp"

namespace prl {

// `start(&request)` begins one of MPI's nonblocking collectives.
template <typename Start>
void run_collective(const MpiSession& session, const Start& start) {
  MPI_Request request = MPI_REQUEST_NULL;
  check_mpi(start(&request), "gather what the ranks report");
  session.ring_host();
  await_request(session, request);
}  // NOLINT(clang-analyzer-optin.mpi.MPI-Checker): it does not know that MPI_Test finishes a request

inline void await_all_ranks(const MpiSession& session) {
  run_collective(session, [&](MPI_Request* request) { return MPI_Ibarrier(session.communicator(), request); });
}

template <typename Value>
Value value_of_rank_0(const MpiSession& session, Value value) {
  static_assert(std::is_trivially_copyable_v<Value>, "values cross as bytes");
  run_collective(session, [&](MPI_Request* request) {
    return MPI_Ibcast(&value, sizeof(value), MPI_BYTE, 0, session.communicator(), request);
  });
  return value;
}

// Returns the values of each rank on rank 0, and nothing on the others. The ranks may have unequal numbers of values.
template <typename Value>
std::vector<std::vector<Value>> gather_on_rank_0(const MpiSession& session, std::span<const Value> own) {
  static_assert(std::is_trivially_copyable_v<Value>, "values cross as bytes");
  const auto bytes = static_cast<int>(own.size_bytes());
  std::vector<int> sizes(session.rank() == 0 ? static_cast<std::size_t>(session.size()) : 0);
  run_collective(session, [&](MPI_Request* request) {
    return MPI_Igather(&bytes, 1, MPI_INT, sizes.data(), 1, MPI_INT, 0, session.communicator(), request);
  });

  std::vector<int> offsets = {0};
  for (const int size : sizes) offsets.push_back(offsets.back() + size);
  constexpr int kBytesEach = sizeof(Value);
  std::vector<Value> all(static_cast<std::size_t>(offsets.back() / kBytesEach));
  run_collective(session, [&](MPI_Request* request) {
    return MPI_Igatherv(own.data(), bytes, MPI_BYTE, all.data(), sizes.data(), offsets.data(), MPI_BYTE, 0,
                        session.communicator(), request);
  });

  std::vector<std::vector<Value>> by_rank;
  by_rank.reserve(sizes.size());
  for (std::size_t rank = 0; rank < sizes.size(); ++rank) {
    by_rank.emplace_back(all.begin() + offsets[rank] / kBytesEach, all.begin() + offsets[rank + 1] / kBytesEach);
  }
  return by_rank;
}

}  // namespace prl
