#include "parallel/agree/server/mpi_server_member.hpp"

#include <algorithm>
#include <stdexcept>

#include "parallel/transport/mpi/mpi_channel.hpp"

namespace prl {
namespace {

bool all_finished(std::vector<MPI_Request>& requests) {
  int finished = 0;
  check_mpi(MPI_Testall(static_cast<int>(requests.size()), requests.data(), &finished, MPI_STATUSES_IGNORE),
            "exchange with a server");
  return finished != 0;
}

}  // namespace

template <typename Scalar>
MpiServerMember<Scalar>::MpiServerMember(const MpiSession& session, const MpiServerRanks& ranks, bool refresh)
    : session_(session), refresh_(refresh), received_(refresh ? 0 : ranks.parameter_count) {
  if (ranks.size() != session.size()) throw std::invalid_argument("every rank of the job is a worker or a server");
  for (int server = 0; server < ranks.servers; ++server) {
    Part part;
    part.rank = ranks.rank_of(server);
    part.range = ranks.range_of_server(server);
    part.sends.assign(pieces_of(part.range), MPI_REQUEST_NULL);
    part.receives.assign(pieces_of(part.range), MPI_REQUEST_NULL);
    parts_.push_back(std::move(part));
  }
}

template <typename Scalar>
Meeting MpiServerMember<Scalar>::meet(std::span<Scalar> parameters) {
  const double start_seconds = monotonic_seconds();
  const long lag = exchange({ServerRequest::kMerge}, parameters, refresh_ ? parameters : received_.span());
  ledger_.add_transfer(Purpose::kWeights, monotonic_seconds() - start_seconds);
  ledger_.add_message(Purpose::kWeights, parameters.size_bytes());
  ledger_.add_message(Purpose::kWeights, parameters.size_bytes());
  count_calls();
  return {lag};
}

template <typename Scalar>
void MpiServerMember<Scalar>::pull(std::span<Scalar> to) {
  const double start_seconds = monotonic_seconds();
  exchange({ServerRequest::kPull}, {}, to);
  ledger_.add_transfer(Purpose::kWeights, monotonic_seconds() - start_seconds);
  ledger_.add_message(Purpose::kWeights, to.size_bytes());
  count_calls();
}

template <typename Scalar>
long MpiServerMember<Scalar>::look(std::span<Scalar> to) {
  return exchange({ServerRequest::kLook}, {}, to);
}

template <typename Scalar>
void MpiServerMember<Scalar>::leave() {
  const ServerCall call{ServerRequest::kLeave};
  for (const Part& part : parts_) MpiChannel<ServerCall>(session_, kServerCallTag).send(part.rank, {&call, 1});
}

template <typename Scalar>
long MpiServerMember<Scalar>::exchange(const ServerCall& call, std::span<const Scalar> out, std::span<Scalar> to) {
  for (std::size_t server = 0; server < parts_.size(); ++server) call_server(server, call, out);
  return await_answers(to);
}

template <typename Scalar>
void MpiServerMember<Scalar>::call_server(std::size_t server, const ServerCall& call, std::span<const Scalar> out) {
  Part& part = parts_[server];
  part.receiving = 0;
  part.answered = MpiChannel<ServerAnswer>(session_, kServerAnswerTag).start_receive(part.rank, {&part.answer, 1});
  MpiChannel<ServerCall>(session_, kServerCallTag).post_without_waking(part.rank, call);
  for (std::size_t piece = 0; !out.empty() && piece < part.sends.size(); ++piece) {
    const ParameterRange range = piece_of(part.range, piece);
    const std::span<const Scalar> values = out.subspan(range.begin, range.size());
    part.sends[piece] = MpiChannel<Scalar>(session_, kServerPieceTag).start_send(part.rank, values);
  }
  session_.ring(part.rank);
}

template <typename Scalar>
long MpiServerMember<Scalar>::await_answers(std::span<Scalar> to) {
  session_.waiting().until([&] {
    bool all = true;
    for (Part& part : parts_) all = advance(part, to) && all;
    return all;
  });
  long largest = 0;
  for (const Part& part : parts_) largest = std::max(largest, static_cast<long>(part.answer.changes));
  return largest;
}

// What is received may take the place of what is sent, so a piece's receive is posted once it has left.
template <typename Scalar>
bool MpiServerMember<Scalar>::advance(Part& part, std::span<Scalar> to) {
  while (!to.empty() && part.receiving < part.receives.size() && is_finished(part.sends[part.receiving])) {
    const ParameterRange range = piece_of(part.range, part.receiving);
    const std::span<Scalar> values = to.subspan(range.begin, range.size());
    part.receives[part.receiving] = MpiChannel<Scalar>(session_, kServerPieceTag).start_receive(part.rank, values);
    ++part.receiving;
  }
  const bool all_posted = to.empty() || part.receiving == part.receives.size();
  return is_finished(part.answered) && all_finished(part.sends) && all_finished(part.receives) && all_posted;
}

template <typename Scalar>
void MpiServerMember<Scalar>::count_calls() {
  for (std::size_t server = 0; server < parts_.size(); ++server) {
    ledger_.add_message(Purpose::kControl, sizeof(ServerCall));
    ledger_.add_message(Purpose::kControl, sizeof(ServerAnswer));
  }
}

template class MpiServerMember<float>;
template class MpiServerMember<double>;

}  // namespace prl
