#include "parallel/schedule/mpi/mpi_segments.hpp"

#include <utility>

#include "core/accounting/time_account.hpp"
#include "parallel/transport/mpi/mpi_channel.hpp"

namespace prl {

MpiSegments::MpiSegments(const MpiSession& session, const MpiServerRanks& ranks, const ExchangeGate& gate)
    : session_(session), ranks_(ranks), desk_(ranks.desk()), gate_(gate) {}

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

void MpiSegments::finish(const SegmentReport& report) const {
  MpiChannel<SegmentReport>(session_, kSegmentReportTag).post(0, report);
}

void MpiSegments::end_turns() {
  if (!gate_.repeatable() || std::exchange(ended_turns_, true)) return;
  const MpiChannel<int> notices(session_, kTurnsEndTag);
  for (int server = 0; server < ranks_.servers; ++server) notices.post(ranks_.rank_of(server), 0);
}

void MpiSegments::open_until(std::uint64_t limit, bool charge) const {
  call({SegmentRequest::kOpen, charge ? 1 : 0, limit});
}

bool MpiSegments::take(SegmentReport& report) {
  if (!has_report()) return false;
  report = MpiChannel<SegmentReport>(session_, kSegmentReportTag).take(next_reporter());
  ++taken_;
  return true;
}

void MpiSegments::pause() const {
  pause([] {});
}

void MpiSegments::pause(const std::function<void()>& meanwhile) const {
  call({SegmentRequest::kPause});
  const MpiChannel<SegmentAnswer> answers(session_, kSegmentPauseTag);
  session_.waiting().until([&] {
    meanwhile();
    return answers.probe(desk_).has_value();
  });
  answers.take(desk_);
}

void MpiSegments::end() {
  end_turns();
  call({SegmentRequest::kEnd});
  if (asked_) session_.waiting().until([&] { return has_answer(); });
}

void MpiSegments::call(const SegmentCall& call) const {
  MpiChannel<SegmentCall>(session_, kSegmentCallTag).post(desk_, call);
}

bool MpiSegments::has_answer() {
  const MpiChannel<SegmentAnswer> answers(session_, kSegmentAnswerTag);
  if (answered_ || !asked_ || !answers.probe(desk_)) return answered_;
  answer_ = answers.take(desk_);
  answered_ = true;
  return true;
}

int MpiSegments::next_reporter() const { return gate_.worker_of(taken_).value_or(MPI_ANY_SOURCE); }

bool MpiSegments::has_report() const {
  return MpiChannel<SegmentReport>(session_, kSegmentReportTag).probe(next_reporter()).has_value();
}

void serve_segments(MpiSegments& segments, AsyncWorker& worker, Actor& actor, const std::atomic<bool>& stop,
                    const std::function<void()>& while_resting) {
  take_role(ThreadRole::kActor);
  take_role(ThreadRole::kLearner);
  while (segments.await_begin(while_resting)) {
    actor.charge_step_cost(segments.charged());
    worker.pass_to_segment(segments.segment());
    SegmentReport report;
    const bool finished = worker.work(stop, report);
    if (!finished) segments.end_turns();
    if (finished || report.failed) segments.finish(report);
  }
  segments.end_turns();
}

}  // namespace prl
