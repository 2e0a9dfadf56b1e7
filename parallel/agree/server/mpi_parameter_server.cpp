#include "parallel/agree/server/mpi_parameter_server.hpp"

#include <algorithm>
#include <stdexcept>

#include "core/accounting/time_account.hpp"
#include "parallel/transport/mpi/mpi_channel.hpp"

namespace prl {

template <typename Scalar>
MpiParameterServer<Scalar>::MpiParameterServer(const MpiSession& session, const MpiServerRanks& ranks,
                                               std::span<Scalar> parameters, double merge_rate)
    : session_(session),
      ranks_(ranks),
      range_(ranks.range_of_server(session.rank() - ranks.workers)),
      parameters_(parameters),
      merge_rate_(merge_rate),
      received_(std::min(range_.size(), kValuesOfPiece)),
      sends_(pieces_of(range_), MPI_REQUEST_NULL),
      versions_(static_cast<std::size_t>(ranks.workers), 0) {}

template <typename Scalar>
bool MpiParameterServer<Scalar>::poll() {
  const MpiChannel<ServerCall> calls(session_, kServerCallTag);
  const std::optional<int> caller = calls.probe(gate_->whose_turn().value_or(MPI_ANY_SOURCE));
  if (!caller) return false;
  take_role(ThreadRole::kProgress);
  const PartScope transfer(TimePart::kTransfer);
  const int worker = *caller;
  const ServerCall call = calls.take(worker);
  switch (call.request) {
    case ServerRequest::kMerge:
      take_merge(worker);
      gate_->pass_turn(worker, true);
      break;
    case ServerRequest::kPush:
      take_push(worker, call);
      pushed_last_of_segment_ = call.segment_ends != 0;
      break;
    case ServerRequest::kPull:
      answer(worker, 0);
      send_parameters(worker);
      gate_->pass_turn(worker, pushed_last_of_segment_);
      break;
    case ServerRequest::kLook: {
      const std::int64_t learned_from = version(worker);
      answer(worker, changes_);
      send_parameters(worker);
      version(worker) = learned_from;
      break;
    }
    case ServerRequest::kLeave:
      ++left_;
  }
  if (all_left()) await_arrivals();
  return true;
}

template <typename Scalar>
void MpiParameterServer<Scalar>::answer(int worker, std::int64_t changes) const {
  MpiChannel<ServerAnswer>(session_, kServerAnswerTag).post(worker, {changes});
}

template <typename Scalar>
void MpiParameterServer<Scalar>::answer_change(int worker) {
  answer(worker, changes_ - version(worker));
  ++changes_;
}

template <typename Scalar>
void MpiParameterServer<Scalar>::take_merge(int worker) {
  answer_change(worker);
  version(worker) = changes_;
  for (std::size_t piece = 0; piece < sends_.size(); ++piece) {
    const ParameterRange range = piece_of(range_, piece);
    const std::span<Scalar> theta = parameters_.subspan(range.begin, range.size());
    const std::span<Scalar> received = merge_rate_ == 1.0 ? theta : received_.span().first(range.size());
    await_arrival(piece);
    receive_piece(worker, received);
    if (merge_rate_ != 1.0) merge(theta, received);
    send_piece(worker, piece);
  }
}

template <typename Scalar>
void MpiParameterServer<Scalar>::merge(std::span<Scalar> theta, std::span<const Scalar> received) const {
  const auto rate = static_cast<Scalar>(merge_rate_);
  for (std::size_t i = 0; i < theta.size(); ++i) theta[i] += rate * (received[i] - theta[i]);
}

template <typename Scalar>
void MpiParameterServer<Scalar>::take_push(int /*worker*/, const ServerCall& /*call*/) {
  throw std::logic_error("a server that averages parameters was sent a gradient");
}

template <typename Scalar>
void MpiParameterServer<Scalar>::send_parameters(int worker) {
  version(worker) = changes_;
  for (std::size_t piece = 0; piece < sends_.size(); ++piece) {
    await_arrival(piece);
    send_piece(worker, piece);
  }
}

template <typename Scalar>
void MpiParameterServer<Scalar>::receive_values(int worker, std::span<Scalar> to) const {
  for (std::size_t piece = 0; piece < sends_.size(); ++piece) {
    const ParameterRange range = piece_of(range_, piece);
    receive_piece(worker, to.subspan(range.begin, range.size()));
  }
}

template <typename Scalar>
void MpiParameterServer<Scalar>::receive_piece(int worker, std::span<Scalar> to) const {
  MPI_Request request = MpiChannel<Scalar>(session_, kServerPieceTag).start_receive(worker, to);
  await_request(session_, request);
}

template <typename Scalar>
void MpiParameterServer<Scalar>::send_piece(int worker, std::size_t piece) {
  const ParameterRange range = piece_of(range_, piece);
  const std::span<const Scalar> theta = parameters_.subspan(range.begin, range.size());
  sends_[piece] = MpiChannel<Scalar>(session_, kServerPieceTag).start_send(worker, theta);
  session_.ring(worker);
}

template <typename Scalar>
void MpiParameterServer<Scalar>::await_arrivals() {
  for (std::size_t piece = 0; piece < sends_.size(); ++piece) await_arrival(piece);
}

template <typename Scalar>
void MpiParameterServer<Scalar>::await_arrival(std::size_t piece) {
  await_request(session_, sends_[piece]);
}

template class MpiParameterServer<float>;
template class MpiParameterServer<double>;

}  // namespace prl
