// A worker of an MPI job at the ranks that serve parameters (parallel/agree/server/mpi_parameter_server.hpp): it calls all of
// them at the same time and waits for their answers.
//
// What is counted, for S bytes of parameters: 2 S of weights a merge and S a pull, as with a server in shared memory,
// and for each of the servers a call and an answer of control.
#pragma once

#include <span>
#include <vector>

#include "core/numerics/aligned_buffer.hpp"
#include "parallel/agree/parameter_sync.hpp"
#include "parallel/agree/server/mpi_server_messages.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"

namespace prl {

template <typename Scalar>
class MpiServerMember : public ParameterSync<Scalar> {
 public:
  // With `refresh` parameters become the servers' after a merge; else these are received beside them. `session` must
  // outlive it.
  MpiServerMember(const MpiSession& session, const MpiServerRanks& ranks, bool refresh);

  // The lag is the largest of all servers'.
  Meeting meet(std::span<Scalar> parameters) override;
  void pull(std::span<Scalar> to);

  // Copies the servers' parameters, uncounted; what others change meanwhile may be in them. Returns how many merges and
  // pushes the servers have taken so far.
  long look(std::span<Scalar> to);
  // The last call: the servers end once all workers have called it.
  void leave();

  CommunicationLedger& ledger() override { return ledger_; }
  // Without refresh: theta as of this member's last merge, [parameter_count].
  std::span<const Scalar> received() const { return received_.span(); }

 protected:
  const MpiSession& session() const { return session_; }
  int rank_of(std::size_t server) const { return parts_[server].rank; }
  const ParameterRange& range_of_server(std::size_t server) const { return parts_[server].range; }

  // `out` goes to the servers and `to` comes from them; either may be empty, and they may be the same. Returns the
  // largest number that they answer with.
  long exchange(const ServerCall& call, std::span<const Scalar> out, std::span<Scalar> to);
  // Its two halves, between which other things may be sent.
  void call_server(std::size_t server, const ServerCall& call, std::span<const Scalar> out = {});
  long await_answers(std::span<Scalar> to);
  void count_calls();

 private:
  // A server's part of an exchange.
  struct Part {
    int rank = 0;
    ParameterRange range;
    std::vector<MPI_Request> sends;     // by piece
    std::vector<MPI_Request> receives;  // by piece
    std::size_t receiving = 0;          // pieces whose receives are posted
    ServerAnswer answer;
    MPI_Request answered = MPI_REQUEST_NULL;
  };

  // Whether all of `part` has arrived.
  bool advance(Part& part, std::span<Scalar> to);

  const MpiSession& session_;
  bool refresh_;
  AlignedBuffer<Scalar> received_;  // none with refresh
  std::vector<Part> parts_;         // by server
  CommunicationLedger ledger_;
};

}  // namespace prl
