// Typed messages of one tag between the ranks of a session.
//
// No send relies on MPI's buffering: it either returns a request, keeps a copy, or waits for a rank that is going to
// receive. Waits sleep as the session does and wake the rank at the other end, whereas MPI's blocking calls would spin.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <mutex>
#include <optional>
#include <span>
#include <type_traits>
#include <vector>

#include "parallel/transport/mpi/mpi_error.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"

namespace prl {

// A finished request becomes MPI_REQUEST_NULL, which also counts as finished.
inline bool is_finished(MPI_Request& request, MPI_Status* status = MPI_STATUS_IGNORE) {
  int finished = 0;
  check_mpi(MPI_Test(&request, &finished, status), "finish a message");
  return finished != 0;
}

inline void await_request(const MpiSession& session, MPI_Request& request, MPI_Status* status = MPI_STATUS_IGNORE) {
  session.waiting().until([&] { return is_finished(request, status); });
}

// NOLINTBEGIN(clang-analyzer-optin.mpi.MPI-Checker): it does not know that MPI_Test finishes a request
template <typename Value>
class MpiChannel {
  static_assert(std::is_trivially_copyable_v<Value>, "values cross as bytes");

 public:
  // A channel holds no resource, so it can be made where it is used. `session` must outlive it.
  MpiChannel(const MpiSession& session, int tag) : session_(session), tag_(tag) {}

  // The sender of a message that has come, if one has.
  std::optional<int> probe(int from = MPI_ANY_SOURCE) const {
    int arrived = 0;
    MPI_Status status;
    check_mpi(MPI_Iprobe(from, tag_, session_.communicator(), &arrived, &status), "look for a message");
    if (arrived == 0) return std::nullopt;
    return status.MPI_SOURCE;
  }

  // Receives a message of one value that probe() has found.
  Value take(int from) const {
    Value value{};
    check_mpi(MPI_Recv(&value, sizeof(Value), MPI_BYTE, from, tag_, session_.communicator(), MPI_STATUS_IGNORE),
              "receive a message");
    return value;
  }

  // Receives a message of any length that probe() has found.
  std::vector<Value> take_all(int from) const {
    MPI_Status status;
    check_mpi(MPI_Probe(from, tag_, session_.communicator(), &status), "look for a message");
    std::vector<Value> values(count_of(status));
    receive(from, values);
    return values;
  }

  // Sends a copy of one value and returns at once, also if `to` is this rank. It must not be the rank's last use of MPI.
  void post(int to, const Value& value) const {
    post_without_waking(to, value);
    session_.ring(to);
  }

  void post_without_waking(int to, const Value& value) const {
    // A copy is used again once it has left, so steady rounds allocate nothing.
    static std::deque<Copy> copies;
    static std::mutex mutex;
    const std::scoped_lock lock(mutex);
    const auto unused = std::ranges::find_if(copies, [](Copy& earlier) { return is_finished(earlier.request); });
    Copy& copy = unused != copies.end() ? *unused : copies.emplace_back();
    copy.value = value;
    copy.request = start_send(to, std::span(&copy.value, 1));
    // Most short messages have left by now, and their requests need not stay open.
    is_finished(copy.request);
  }

  // Returns once `values` may be overwritten, which may be only when `to` receives them.
  void send(int to, std::span<const Value> values) const {
    MPI_Request request = start_send(to, values);
    session_.ring(to);
    await_request(session_, request);
  }

  // `values` has room for the whole message. Returns how many have come.
  std::size_t receive(int from, std::span<Value> values) const {
    MPI_Request request = start_receive(from, values);
    MPI_Status status;
    await_request(session_, request, &status);
    session_.ring(from);
    return count_of(status);
  }

  // start_send() and start_receive() wake nobody. `values` must stay until the request is finished.
  MPI_Request start_send(int to, std::span<const Value> values) const {
    MPI_Request request = MPI_REQUEST_NULL;
    const auto bytes = static_cast<int>(values.size_bytes());
    check_mpi(MPI_Isend(values.data(), bytes, MPI_BYTE, to, tag_, session_.communicator(), &request), "send a message");
    return request;
  }

  MPI_Request start_receive(int from, std::span<Value> values) const {
    MPI_Request request = MPI_REQUEST_NULL;
    const auto bytes = static_cast<int>(values.size_bytes());
    check_mpi(MPI_Irecv(values.data(), bytes, MPI_BYTE, from, tag_, session_.communicator(), &request),
              "receive a message");
    return request;
  }

 private:
  struct Copy {
    Value value{};
    MPI_Request request = MPI_REQUEST_NULL;
  };

  static std::size_t count_of(const MPI_Status& status) {
    int bytes = 0;
    check_mpi(MPI_Get_count(&status, MPI_BYTE, &bytes), "receive a message");
    return static_cast<std::size_t>(bytes) / sizeof(Value);
  }

  const MpiSession& session_;
  int tag_;
};
// NOLINTEND(clang-analyzer-optin.mpi.MPI-Checker)

}  // namespace prl
