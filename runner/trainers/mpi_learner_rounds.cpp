#include "runner/trainers/mpi_learner_rounds.hpp"

namespace prl {

MpiLearnerMember::MpiLearnerMember(const RunConfiguration& c, const NetworkLayout& layout, const MpiSession& session,
                                   const MpiServerRanks& ranks, std::unique_ptr<Actor> actor,
                                   std::span<const float> start)
    : AsynchronousLearner(c, layout, session.rank(), std::move(actor)), segments_(session, ranks, c.order) {
  std::ranges::copy(start, parameters().begin());
  std::unique_ptr<StatisticsPool> pool;
  if (pools_statistics(c)) pool = std::make_unique<MpiStatisticsMember>(session, ranks.desk());
  start_learner(c, layout, 0, nullptr, std::move(pool));
  if (c.gossips()) {
    peers_ = std::make_unique<GossipRanks>(c, session, ranks, *this);
  } else if (merges_parameters(c)) {
    peers_ = std::make_unique<MergingServerRanks>(c, session, ranks, *this);
  } else {
    peers_ = std::make_unique<GradientServerRanks>(c, session, ranks, *this);
  }
  if (c.in_rotation()) worker().follow_rotation();
}

MpiLearnerRounds::MpiLearnerRounds(const RunConfiguration& c, const NetworkLayout& layout, MpiSession& session,
                                   const MpiServerRanks& ranks, std::unique_ptr<Actor> actor,
                                   std::span<const float> start)
    : AsynchronousRounds(c), session_(session), member_(c, layout, session, ranks, std::move(actor), start) {
  begin_with(member_);
}

void MpiLearnerRounds::await_report(const std::atomic<bool>& stop) {
  member_.segments().await_news([&stop] { return stop.load(); });
}

double MpiLearnerRounds::work(const std::atomic<bool>& stop) {
  MpiSegments& segments = member_.segments();
  if (!segments.begin()) {
    if (configuration().in_rotation()) {
      segments.await_answer();
    } else {
      await_report(stop);
    }
    return 0.0;
  }
  member_.worker().pass_to_segment(segments.segment());
  SegmentReport report;
  const bool finished = member_.worker().work(stop, report);
  if (finished) segments.finish(report);
  failed_ = report.failed;
  return finished ? report.learning_seconds : 0.0;
}

bool MpiLearnerRounds::take(SegmentReport& report, CommunicationLedger& ledger) {
  if (failed_ || !member_.segments().take(report)) return false;
  failed_ = report.failed;
  if (failed_) return false;
  ledger.add(Purpose::kControl, {MpiSegments::kBytesOfSegment, MpiSegments::kMessagesOfSegment, 0.0, 0.0});
  ledger.add(Purpose::kControl, member_.peers().control_of(report));
  return true;
}

void MpiLearnerRounds::await_rest() {
  member_.segments().pause([this] { hold_reports(); });
}

void MpiLearnerRounds::end() {
  session_.stop().store(true);
  member_.segments().end();
  ended_ = true;
}

void MpiLearnerRounds::charge_step_cost(bool charge) {
  charged_ = charge;
  member_.actor().charge_step_cost(charge);
}

void MpiLearnerRounds::leave() {
  if (!ended_) member_.segments().end();
  ended_ = true;
  member_.leave();
}

}  // namespace prl
