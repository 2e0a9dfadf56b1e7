// Changes of single cells of a table at ranks that serve it: a worker sends some of them together, the server makes
// them in the order in which they arrive and sends its table back.
//
// What is counted of n changes and S bytes of table: 16 n of gradients, S of weights, and a call and an answer of
// control for each server. The lag is counted in pushes.
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "parallel/agree/server/mpi_parameter_server.hpp"
#include "parallel/agree/server/mpi_server_member.hpp"

namespace prl {

class MpiCellServer final : public MpiParameterServer<double> {
 public:
  // Makes the changes, of cells of this server's range, in `table`.
  using MakeChanges = std::function<void(std::span<const CellChange> changes)>;

  // Workers push at most `most_changes` together. `session` and `table`, [parameter_count], must outlive it.
  MpiCellServer(const MpiSession& session, const MpiServerRanks& ranks, std::span<double> table,
                std::size_t most_changes, MakeChanges make_changes)
      : MpiParameterServer(session, ranks, table, 1.0),
        changes_(most_changes),
        make_changes_(std::move(make_changes)) {}

 private:
  void take_push(int worker, const ServerCall& call) override;

  std::vector<CellChange> changes_;  // as received
  MakeChanges make_changes_;
};

class MpiCellMember final : public MpiServerMember<double> {
 public:
  MpiCellMember(const MpiSession& session, const MpiServerRanks& ranks);

  // Has the servers make the changes, and receives the whole table, [parameter_count].
  Meeting push(std::span<const CellChange> changes, std::span<double> table);

 private:
  std::vector<std::vector<CellChange>> changes_;  // by server
  std::vector<MPI_Request> sends_;                // by server
};

}  // namespace prl
