#include "parallel/agree/server/mpi_cell_server.hpp"

#include "parallel/transport/mpi/mpi_error.hpp"

namespace prl {

void MpiCellServer::take_push(int worker, const ServerCall& /*call*/) {
  MPI_Request request = MPI_REQUEST_NULL;
  check_mpi(MPI_Irecv(changes_.data(), static_cast<int>(changes_.size() * sizeof(CellChange)), MPI_BYTE, worker,
                      kServerPieceTag, session().communicator(), &request),
            "receive changes");
  MPI_Status status;
  session().waiting().until([&] {
    int finished = 0;
    check_mpi(MPI_Test(&request, &finished, &status), "receive changes");
    return finished != 0;
  });
  int bytes = 0;
  check_mpi(MPI_Get_count(&status, MPI_BYTE, &bytes), "count changes");
  await_arrivals();
  make_changes_(std::span(changes_).first(static_cast<std::size_t>(bytes) / sizeof(CellChange)));
  answer_change(worker);
  send_parameters(worker);
}

MpiCellMember::MpiCellMember(const MpiSession& session, const MpiServerRanks& ranks)
    : MpiServerMember(session, ranks, true),
      changes_(static_cast<std::size_t>(ranks.servers)),
      sends_(changes_.size(), MPI_REQUEST_NULL) {}

Meeting MpiCellMember::push(std::span<const CellChange> changes, std::span<double> table) {
  const double start_seconds = monotonic_seconds();
  for (std::size_t server = 0; server < changes_.size(); ++server) {
    const ParameterRange& range = range_of_server(server);
    std::vector<CellChange>& own = changes_[server];
    own.clear();
    for (const CellChange& change : changes) {
      if (range.begin <= change.cell && change.cell < range.end) own.push_back(change);
    }
    call_server(server, {ServerRequest::kPush});
    check_mpi(MPI_Isend(own.data(), static_cast<int>(own.size() * sizeof(CellChange)), MPI_BYTE, rank_of(server),
                        kServerPieceTag, session().communicator(), &sends_[server]),
              "send changes");
    session().ring(rank_of(server));
  }
  const long lag = await_answers(table);
  // Answered, so received.
  check_mpi(MPI_Waitall(static_cast<int>(sends_.size()), sends_.data(), MPI_STATUSES_IGNORE), "send changes");
  ledger().add_transfer(Purpose::kWeights, monotonic_seconds() - start_seconds);
  ledger().add_message(Purpose::kGradients, changes.size_bytes());
  ledger().add_message(Purpose::kWeights, table.size_bytes());
  count_calls();
  return {lag};
}

}  // namespace prl
