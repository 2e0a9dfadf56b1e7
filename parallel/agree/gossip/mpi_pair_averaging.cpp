#include "parallel/agree/gossip/mpi_pair_averaging.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/accounting/time_account.hpp"
#include "parallel/agree/gossip/member_average.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/transport/mpi/mpi_channel.hpp"

namespace prl {
namespace {

// Apart from the tags of transport, collectors, servers and tables.
enum PairTag : int { kCallTag = 500, kToThreadTag = 501, kToWorkerTag = 502 };

template <typename Scalar>
void average_into(std::span<Scalar> copy, std::span<const Scalar> other) {
  for (std::size_t k = 0; k < copy.size(); ++k) copy[k] = (copy[k] + other[k]) / 2;
}

}  // namespace

template <typename Scalar>
MpiPairAveraging<Scalar>::MpiPairAveraging(const MpiSession& session, GossipTopology topology,
                                           std::span<const Scalar> initial, std::uint64_t seed,
                                           std::function<bool()> poll_others)
    : PairMember<Scalar>(topology, session.rank(), session.size(), seed),
      session_(session),
      poll_others_(std::move(poll_others)),
      copy_(initial.size()),
      taken_(initial.size()),
      others_(initial.size()),
      callers_(initial.size()) {
  std::copy(initial.begin(), initial.end(), copy_.data());
  std::copy(initial.begin(), initial.end(), taken_.data());
  thread_ = std::thread([this] { answer_calls(); });
}

template <typename Scalar>
MpiPairAveraging<Scalar>::~MpiPairAveraging() {
  ending_.store(true);
  session_.ring(session_.rank());
  thread_.join();
}

template <typename Scalar>
Meeting MpiPairAveraging<Scalar>::add_learned_to_copy(std::span<Scalar> parameters) {
  add_learned(copy_.span(), taken_.span(), parameters);
  return {static_cast<long>(averages_ - std::exchange(averages_seen_, averages_))};
}

template <typename Scalar>
Meeting MpiPairAveraging<Scalar>::publish(std::span<Scalar> parameters) {
  const std::scoped_lock lock(mutex_);
  return add_learned_to_copy(parameters);
}

template <typename Scalar>
Meeting MpiPairAveraging<Scalar>::meet(std::span<Scalar> parameters) {
  if (!this->has_neighbours()) {
    ++meetings_;
    return publish(parameters);
  }
  const double start_seconds = monotonic_seconds();
  const int other = this->draw_neighbour();
  const bool borrows = other < this->member();
  if (borrows) {
    call(other, PairRequest::kLend);
    receive(other, kToWorkerTag, others_.span());
  }
  const std::scoped_lock lock(mutex_);
  const Meeting meeting = add_learned_to_copy(parameters);
  ++meetings_;
  if (borrows) {
    average_into<Scalar>(copy_.span(), others_.span());
    send<Scalar>(other, kToThreadTag, copy_.span());
  } else {
    call(other, PairRequest::kAverage);
    send<Scalar>(other, kToThreadTag, copy_.span());
    receive(other, kToWorkerTag, copy_.span());
  }
  std::copy_n(copy_.data(), parameters.size(), taken_.data());
  std::copy_n(copy_.data(), parameters.size(), parameters.data());
  CommunicationLedger& ledger = this->ledger();
  ledger.add_transfer(Purpose::kWeights, monotonic_seconds() - start_seconds);
  ledger.add_message(Purpose::kWeights, parameters.size_bytes());
  ledger.add_message(Purpose::kWeights, parameters.size_bytes());
  ledger.add_message(Purpose::kControl, sizeof(PairRequest));
  return meeting;
}

template <typename Scalar>
PairView MpiPairAveraging<Scalar>::average_copies(std::span<Scalar> to, UnmeasuredRange unmeasured) {
  PairView view;
  std::vector<AlignedBuffer<Scalar>> copies;
  std::vector<const Scalar*> values;
  for (int member = 0; member < session_.size(); ++member) {
    copies.emplace_back(to.size());
    values.push_back(copies.back().data());
    if (member == this->member()) {
      const std::scoped_lock lock(mutex_);
      std::copy_n(copy_.data(), to.size(), copies.back().data());
      view.meetings += meetings_;
    } else {
      std::uint64_t meetings = 0;
      call(member, PairRequest::kLook);
      receive(member, kToWorkerTag, copies.back().span());
      receive(member, kToWorkerTag, std::span(&meetings, 1));
      view.meetings += meetings;
    }
  }
  view.disagreement = prl::average_copies<Scalar>(values, to, unmeasured);
  return view;
}

template <typename Scalar>
void MpiPairAveraging<Scalar>::leave() {
  MPI_Request all_left = MPI_REQUEST_NULL;
  check_mpi(MPI_Ibarrier(session_.communicator(), &all_left), "leave the other members");
  wait_until([&all_left] { return is_finished(all_left); });
}

template <typename Scalar>
void MpiPairAveraging<Scalar>::call(int member, PairRequest request) const {
  MpiChannel<PairRequest>(session_, kCallTag).post(member, request);
}

template <typename Scalar>
template <typename Value>
void MpiPairAveraging<Scalar>::send(int member, int tag, std::span<const Value> values) const {
  MPI_Request request = MpiChannel<Value>(session_, tag).start_send(member, values);
  session_.ring(member);
  wait_until([&request] { return is_finished(request); });
}

template <typename Scalar>
template <typename Value>
void MpiPairAveraging<Scalar>::receive(int member, int tag, std::span<Value> values) const {
  MPI_Request request = MpiChannel<Value>(session_, tag).start_receive(member, values);
  wait_until([&request] { return is_finished(request); });
  session_.ring(member);  // which may wait to be rid of it
}

// Whoever waits for this rank's thread waits for ever if that has failed: the worker ends the job then.
template <typename Scalar>
template <typename Done>
void MpiPairAveraging<Scalar>::wait_until(const Done& done) const {
  session_.waiting().until([&] { return done() || failed_.load(std::memory_order_relaxed); });
  if (failed_.load()) std::rethrow_exception(failure_);
}

template <typename Scalar>
void MpiPairAveraging<Scalar>::answer_calls() {
  leave_core_share();
  take_role(ThreadRole::kProgress);
  try {
    while (!ending_.load()) {
      session_.waiting().until([this] {
        const bool others = poll_others_ && poll_others_();
        return answer_call() || others || ending_.load();
      });
    }
  } catch (...) {
    failure_ = std::current_exception();
    failed_.store(true);
  }
}

template <typename Scalar>
bool MpiPairAveraging<Scalar>::answer_call() {
  const MpiChannel<PairRequest> calls(session_, kCallTag);
  const std::optional<int> sender = calls.probe();
  if (!sender) return false;
  const PartScope transfer(TimePart::kTransfer);
  const int caller = *sender;
  const PairRequest request = calls.take(caller);
  if (request == PairRequest::kAverage) receive(caller, kToThreadTag, callers_.span());
  const std::scoped_lock lock(mutex_);
  if (request == PairRequest::kAverage) average_into<Scalar>(copy_.span(), callers_.span());
  send<Scalar>(caller, kToWorkerTag, copy_.span());
  if (request == PairRequest::kLend) receive(caller, kToThreadTag, copy_.span());
  if (request == PairRequest::kLook) {
    send<std::uint64_t>(caller, kToWorkerTag, std::span(&meetings_, 1));
  } else {
    ++averages_;
  }
  return true;
}

template class MpiPairAveraging<float>;
template class MpiPairAveraging<double>;

}  // namespace prl
