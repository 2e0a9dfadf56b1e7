// An asynchronous parameter server as a rank of its own, or, with several, as one of those that hold a range each. It
// takes one call at a time, in the order of its gate:
//
//   merge   theta <- theta + eta (theta_i - theta), theta_i what the worker sent; theta is sent back
//   pull    theta is sent
//   push    theta is stepped by what the worker sent: gradients of a network (mpi_gradient_server.hpp) or changes of
//           single cells (mpi_cell_server.hpp)
//
// The equations, their sources and what a lag is are those of the server in shared memory (merging_server.hpp). A range
// is merged whole before the next call is taken; ranges of different servers may see workers in different orders, which
// in shared memory they do not.
//
// A merge moves 2 S bytes, S of parameters: theta_i in, theta out; a pull S. Nothing is allocated by a call. The server
// sleeps between calls as any rank does (parallel/transport/mpi/mpi_waiting.hpp); a worker waits while it is served, so
// workers and servers together never have more to do than there are workers.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "core/numerics/aligned_buffer.hpp"
#include "parallel/agree/server/mpi_server_messages.hpp"
#include "parallel/transport/exchange_gate.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"

namespace prl {

// Of a network's parameters (float) or a Q table (double).
template <typename Scalar>
class MpiParameterServer {
 public:
  // The rank session.rank() of `ranks`, which holds its range of `parameters`, [parameter_count], and merges at
  // `merge_rate`. All must outlive it.
  MpiParameterServer(const MpiSession& session, const MpiServerRanks& ranks, std::span<Scalar> parameters,
                     double merge_rate);
  virtual ~MpiParameterServer() = default;
  MpiParameterServer(const MpiParameterServer&) = delete;
  MpiParameterServer& operator=(const MpiParameterServer&) = delete;

  // Takes one call if one has come. Returns whether it did.
  bool poll();
  // From now on workers are served in the order of `gate`, and no longer as they arrive. A turn is a
  // merge, or a push with the pull that follows it.
  void follow(ExchangeGate& gate) { gate_ = &gate; }
  // Whether all workers have left; what was sent to them has arrived then.
  bool all_left() const { return left_ == ranks_.workers; }

 protected:
  // A server that merges is sent no pushes.
  virtual void take_push(int worker, const ServerCall& call);

  const MpiSession& session() const { return session_; }
  const ExchangeGate& gate() const { return *gate_; }
  const ParameterRange& range() const { return range_; }
  // Its range of `to`, [parameter_count], from a worker that has sent all of it.
  void receive_values(int worker, std::span<Scalar> to) const;
  // Until it returns, the parameters must stay as they are.
  void await_arrivals();
  // Counts a merge or push of the worker's and answers with its lag.
  void answer_change(int worker);
  void send_parameters(int worker);

 private:
  void answer(int worker, std::int64_t changes) const;
  void take_merge(int worker);
  void merge(std::span<Scalar> theta, std::span<const Scalar> received) const;
  void receive_piece(int worker, std::span<Scalar> to) const;
  void send_piece(int worker, std::size_t piece);
  void await_arrival(std::size_t piece);
  // By worker: changes when the parameters were sent to it.
  std::int64_t& version(int worker) { return versions_[static_cast<std::size_t>(worker)]; }

  const MpiSession& session_;
  MpiServerRanks ranks_;
  ParameterRange range_;
  std::span<Scalar> parameters_;
  double merge_rate_;
  AlignedBuffer<Scalar> received_;  // one piece
  std::vector<MPI_Request> sends_;  // by piece of the range
  std::int64_t changes_ = 0;        // merges or pushes so far
  std::vector<std::int64_t> versions_;
  int left_ = 0;
  ExchangeGate* gate_ = &arrival_gate();
  bool pushed_last_of_segment_ = false;
};

}  // namespace prl
