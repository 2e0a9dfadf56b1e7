#include "runner/trainers/mpi_learner_rounds.hpp"

#include <algorithm>
#include <utility>

#include "parallel/schedule/pair_worker.hpp"
#include "parallel/schedule/pushing_worker.hpp"
#include "parallel/schedule/server_worker.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/trainers/free_learner_plan.hpp"

namespace prl {

MpiLearnerMember::MpiLearnerMember(const RunConfiguration& c, const NetworkLayout& layout, const MpiSession& session,
                                   const MpiServerRanks& ranks, std::unique_ptr<Actor> actor,
                                   std::span<const float> start)
    : actor_(std::move(actor)),
      blocks_(segment_of(c, session.rank(), nullptr).size_bytes()),
      own_(layout.parameter_count),
      gradient_(layout.parameter_count),
      segments_(session, ranks) {
  std::copy(start.begin(), start.end(), own_.data());
  learner_ = make_learner(rule_of_part(c.rule, c.workers), layout, plan_of_segments(c, session.rank()),
                          {own_.span(), {gradient_.span()}});
  const SegmentView segment = segment_of(c, session.rank(), blocks_.data());
  if (c.gossips()) {
    if (session.rank() == ranks.desk()) desk_.emplace(session, ranks);
    pairs_ = std::make_unique<MpiPairAveraging<float>>(session, c.graph, own_.span(), c.seed,
                                                       [this] { return desk_ && desk_->poll(); });
    worker_ = std::make_unique<PairWorker>(*pairs_, session.rank(), *actor_, *learner_, segment, c.agree_every,
                                           c.solved_return);
  } else {
    servers_ = std::make_unique<MpiGradientMember>(session, ranks, c.refresh_after_merge);
  }
  if (merges_parameters(c)) {
    worker_ = std::make_unique<ServerWorker>(*servers_, session.rank(), *actor_, *learner_, segment, c.agree_every,
                                             c.solved_return);
  } else if (servers_) {
    worker_ = std::make_unique<PushingWorker>(*servers_, session.rank(), *actor_, *learner_, segment, c.solved_return);
  }
  worker_->start_after(rounds_done_before(c) * c.workers);
}

void MpiLearnerMember::leave() {
  if (servers_) servers_->leave();
  if (pairs_) pairs_->leave();
}

MpiLearnerRounds::MpiLearnerRounds(const RunConfiguration& c, const NetworkLayout& layout, MpiSession& session,
                                   const MpiServerRanks& ranks, std::unique_ptr<Actor> actor,
                                   std::span<const float> start)
    : configuration_(c),
      session_(session),
      member_(c, layout, session, ranks, std::move(actor), start),
      counts_(c.workers, layout.parameter_count * sizeof(float),
              learns_on_own(c) ? Purpose::kWeights : Purpose::kGradients, member_.learner().replay_counts()),
      seen_(layout.parameter_count),
      first_round_(static_cast<std::uint64_t>(rounds_done_before(c))),
      round_(first_round_) {
  std::copy(start.begin(), start.end(), seen_.data());
}

std::span<float> MpiLearnerRounds::parameters() {
  if (member_.servers() != nullptr) member_.servers()->look(seen_.span());
  return seen_.span();
}

bool MpiLearnerRounds::run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) {
  const double begin_seconds = running_since_seconds_ > 0.0 ? running_since_seconds_ : monotonic_seconds();
  counts_.begin_round(outcome);
  MpiSegments& segments = member_.segments();
  const std::uint64_t last = (round_ + 1 - first_round_) * static_cast<std::uint64_t>(configuration_.workers);
  segments.open_until(segments_open_in(configuration_, round_, first_round_), charged_);
  while (true) {
    SegmentReport report;
    while (segments.taken() < last && segments.take(report)) take(outcome, report);
    if (segments.taken() == last && !failed_) break;
    if (stop.load() || failed_) {
      give_up();
      return false;
    }
    if (!segments.begin()) {
      segments.await_news([&stop] { return stop.load(); });
      continue;
    }
    member_.worker().pass_to_segment(segments.segment());
    if (member_.worker().work(stop, report)) {
      outcome.seconds.learn += report.learning_seconds;
      segments.finish(report);
    }
    failed_ = report.failed;
  }
  ++round_;
  running_since_seconds_ = monotonic_seconds();
  outcome.seconds.collect = running_since_seconds_ - begin_seconds + paused_seconds_ - outcome.seconds.learn;
  paused_seconds_ = 0.0;
  if (member_.pairs() != nullptr && configuration_.looks_after(static_cast<long>(round_) - 1)) average_members(outcome);
  return true;
}

// As after all segments that the workers have finished; the bytes are those of the reports that were taken.
void MpiLearnerRounds::average_members(RoundOutcome& outcome) {
  pause();
  outcome.members = {member_.pairs()->average_copies(seen_.span()).disagreement,
                     weight_bytes_before(configuration_) + counts_.ledger().of(Purpose::kWeights).bytes};
}

void MpiLearnerRounds::take(RoundOutcome& outcome, const SegmentReport& report) {
  failed_ = failed_ || report.failed;
  if (report.failed) return;
  counts_.take(outcome, report);
  CommunicationCount control{MpiSegments::kBytesOfSegment, MpiSegments::kMessagesOfSegment, 0.0, 0.0};
  if (configuration_.gossips()) {
    control.bytes += report.pushes * sizeof(PairRequest);
    control.messages += report.pushes;
  } else {
    const std::uint64_t calls = (merges_parameters(configuration_) ? report.pushes : report.pushes + report.pulls) *
                                static_cast<std::uint64_t>(configuration_.server_shards);
    control.bytes += calls * (sizeof(ServerCall) + sizeof(ServerAnswer));
    control.messages += 2 * calls;
  }
  counts_.ledger().add(Purpose::kControl, control);
}

void MpiLearnerRounds::pause() {
  member_.segments().pause();
  if (running_since_seconds_ > 0.0) paused_seconds_ += monotonic_seconds() - running_since_seconds_;
  running_since_seconds_ = 0.0;
}

void MpiLearnerRounds::add_state(RunState& state) {
  pause();
  if (member_.pairs() != nullptr) member_.pairs()->average_copies(seen_.span());
  state.add(kKeptParameters, parameters());
}

// The others leave, so that the parameters stay as they are.
void MpiLearnerRounds::give_up() {
  session_.stop().store(true);
  member_.segments().end();
  ended_ = true;
  pause();
  if (member_.pairs() != nullptr) member_.pairs()->average_copies(seen_.span());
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
