#include "parallel/agree/server/mpi_cell_server.hpp"

#include "parallel/transport/mpi/mpi_channel.hpp"

namespace prl {

void MpiCellServer::take_push(int worker, const ServerCall& /*call*/) {
  const std::size_t count = MpiChannel<CellChange>(session(), kServerPieceTag).receive(worker, changes_);
  await_arrivals();
  make_changes_(std::span(changes_).first(count));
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
    sends_[server] = MpiChannel<CellChange>(session(), kServerPieceTag).start_send(rank_of(server), own);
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
