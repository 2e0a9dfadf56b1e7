#include "parallel/schedule/mpi/mpi_segments.hpp"

#include <type_traits>
#include <utility>

#include "core/accounting/time_account.hpp"
#include "parallel/transport/mpi/mpi_error.hpp"
#include "parallel/transport/mpi/mpi_short_send.hpp"

namespace prl {
namespace {

static_assert(std::is_trivially_copyable_v<SegmentReport>, "crosses as bytes");

bool arrived(const MpiSession& session, int from, int tag) {
  int arrived = 0;
  check_mpi(MPI_Iprobe(from, tag, session.communicator(), &arrived, MPI_STATUS_IGNORE), "look for a message");
  return arrived != 0;
}

template <typename Message>
void receive(const MpiSession& session, int from, int tag, Message& message) {
  check_mpi(MPI_Recv(&message, static_cast<int>(sizeof(message)), MPI_BYTE, from, tag, session.communicator(),
                     MPI_STATUS_IGNORE),
            "receive a message");
}

template <typename Message>
void send(const MpiSession& session, int to, int tag, const Message& message) {
  send_short(session, to, tag, message);
  session.ring(to);
}

}  // namespace

MpiSegments::MpiSegments(const MpiSession& session, const MpiServerRanks& ranks, ExchangeOrder order)
    : session_(session), ranks_(ranks), desk_(ranks.desk()), in_rotation_(order == ExchangeOrder::kRoundRobin) {}

bool MpiSegments::begin() {
  if (!asked_) call({SegmentRequest::kBegin});
  asked_ = true;
  if (!has_answer()) return false;
  asked_ = false;
  answered_ = false;
  return answer_.granted != 0;
}

bool MpiSegments::await_begin() {
  return await_begin([] {});
}

bool MpiSegments::await_begin(const std::function<void()>& meanwhile) {
  if (!asked_) call({SegmentRequest::kBegin});
  asked_ = true;
  session_.waiting().until([&] {
    meanwhile();
    return has_answer();
  });
  return begin();
}

void MpiSegments::finish(const SegmentReport& report) const { send(session_, 0, kSegmentReportTag, report); }

void MpiSegments::end_rotation() {
  if (!in_rotation_ || std::exchange(ended_rotation_, true)) return;
  for (int server = 0; server < ranks_.servers; ++server) send(session_, ranks_.rank_of(server), kRotationEndTag, 0);
}

void MpiSegments::open_until(std::uint64_t limit, bool charge) const {
  call({SegmentRequest::kOpen, charge ? 1 : 0, limit});
}

bool MpiSegments::take(SegmentReport& report) {
  if (!has_report()) return false;
  receive(session_, next_reporter(), kSegmentReportTag, report);
  ++taken_;
  return true;
}

void MpiSegments::pause() const {
  pause([] {});
}

void MpiSegments::pause(const std::function<void()>& meanwhile) const {
  call({SegmentRequest::kPause});
  session_.waiting().until([&] {
    meanwhile();
    return arrived(session_, desk_, kSegmentPauseTag);
  });
  SegmentAnswer answer;
  receive(session_, desk_, kSegmentPauseTag, answer);
}

void MpiSegments::end() {
  end_rotation();
  call({SegmentRequest::kEnd});
  if (asked_) session_.waiting().until([&] { return has_answer(); });
}

void MpiSegments::call(const SegmentCall& call) const { send(session_, desk_, kSegmentCallTag, call); }

bool MpiSegments::has_answer() {
  if (answered_ || !asked_ || !arrived(session_, desk_, kSegmentAnswerTag)) return answered_;
  receive(session_, desk_, kSegmentAnswerTag, answer_);
  answered_ = true;
  return true;
}

int MpiSegments::next_reporter() const {
  return in_rotation_ ? static_cast<int>(taken_ % static_cast<std::uint64_t>(ranks_.workers)) : MPI_ANY_SOURCE;
}

bool MpiSegments::has_report() const { return arrived(session_, next_reporter(), kSegmentReportTag); }

void serve_segments(MpiSegments& segments, FreeWorker& worker, Actor& actor, const std::atomic<bool>& stop,
                    const std::function<void()>& while_resting) {
  take_role(ThreadRole::kActor);
  take_role(ThreadRole::kLearner);
  while (segments.await_begin(while_resting)) {
    actor.charge_step_cost(segments.charged());
    worker.pass_to_segment(segments.segment());
    SegmentReport report;
    const bool finished = worker.work(stop, report);
    if (!finished) segments.end_rotation();
    if (finished || report.failed) segments.finish(report);
  }
  segments.end_rotation();
}

}  // namespace prl
