#include "runner/trainers/parameter_rounds.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "core/accounting/time_account.hpp"
#include "parallel/agree/share_parameters.hpp"
#include "parallel/agree/synchronous_statistics.hpp"
#include "parallel/collect/collection_plan.hpp"
#include "parallel/schedule/own_updates.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/process/turns.hpp"
#include "runner/trainers/free_learner_plan.hpp"
#include "runner/trainers/joined_rounds.hpp"
#include "runner/trainers/parameter_agreement_of.hpp"
#include "runner/trainers/starting_parameters.hpp"

namespace prl {
namespace {

LearnerPlan plan_of_own_part(const RunConfiguration& c, int worker, StatisticsPool* pool) {
  return {.shards = {1, 0, 1},
          .environments = c.environments / c.workers,
          .steps = c.steps_per_environment(),
          .seed = c.seed_of_learner(worker),
          .total_rounds = c.rounds + c.warmup_rounds,
          .cut_rows = segment_layout(c).cut_rows,
          .own_statistics = pool != nullptr,
          .on_policy = true,
          .statistics_pool = pool};
}

}  // namespace

ParameterRounds::ParameterRounds(const RunConfiguration& c, const NetworkLayout& layout, Transport& transport,
                                 std::unique_ptr<Actor> actor, std::atomic<bool>& shared_stop)
    : configuration_(c),
      transport_(transport),
      actor_(std::move(actor)),
      shared_stop_(shared_stop),
      sums_(transport),
      gossips_(mode_of(c).evaluates_average),
      agree_every_(c.agree_every),
      all_rounds_(c.rounds + c.warmup_rounds),
      rounds_done_(rounds_done_before(c)),
      own_(layout.parameter_count),
      gradient_(layout.parameter_count),
      agreed_(layout.parameter_count),
      seen_(agreed_.span()),
      episodes_(c.environments / c.workers, c.solved_return, c.stagger_resets),
      boundary_(c, environments_of(transport.rank(), c.workers, c.environments)) {
  const EnvironmentRange range = environments_of(transport.rank(), c.workers, c.environments);
  const SegmentLayout blocks = segment_layout(c);
  blocks_ = AlignedBuffer<std::byte>(blocks.block_bytes() * static_cast<std::size_t>(range.count));
  segment_ = SegmentView(blocks, blocks_.data(), range.first, range.count);
  if (transport.rank() == 0) start_parameters(c, layout, agreed_.span());
  share_parameters(transport, agreed_.span());
  std::copy_n(agreed_.data(), agreed_.size(), own_.data());
  agreement_ = make_parameter_agreement(c, transport, agreed_.span());
  if (gossips_ || agree_every_ > 1) average_.emplace(transport, layout.parameter_count, statistics_range(layout));
  if (pools_statistics(c)) pool_ = std::make_unique<SynchronousStatistics>(transport, layout.buffers.size());
  learner_ = make_learner(rule_of_part(c.rule, c.workers), layout, plan_of_own_part(c, transport.rank(), pool_.get()),
                          {own_.span(), {gradient_.span()}});
  RunState state;
  add_own_state(state);
  restore_state(c, state);
  if (resumes_with_new_episodes(c)) {
    episodes_.restart();
    learner_->lose_steps(0, range.count);
  }
  weights_sent_before_ = weights_sent_;
  replay_counts_ = learner_->replay_counts();
  if (rounds_done_ > 0) join_replay_counts();
  if (rounds_done_ > 0 && members_differ()) {
    RoundOutcome unreported;
    average_members(unreported);
  }
  // The timed window must not hold another worker's start.
  await_evaluation();
}

void ParameterRounds::add_own_state(RunState& state) {
  state.add_piece(kKeptReturns, episodes_.running(), static_cast<std::size_t>(segment_.first()),
                  static_cast<std::size_t>(configuration_.environments));
  state.set_owner(fmt::format("worker {}", transport_.rank()));
  state.add("own parameters", own_.span());
  learner_->add_state(state);
  agreement_->add_state(state);
  state.add_value("weights sent", weights_sent_);
  state.set_owner("");
}

void ParameterRounds::keep() {
  const UntimedScope untimed;
  const CommunicationLedger before = transport_.ledger();
  weights_sent_ = weights_sent_before_ + before.of(Purpose::kWeights).bytes;
  RunState own;
  add_own_state(own);
  boundary_.add_to(own);
  kept_.gather(own, transport_.rank(), transport_.size(), [this](std::span<double> values) { sums_.add_up(values); });
  transport_.ledger() = before;
}

void ParameterRounds::add_state(RunState& state) {
  state.add(kKeptParameters, agreed_.span());
  add_own_state(state);
  boundary_.add_to(state);
  kept_.add_to(state);
}

bool ParameterRounds::run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) {
  // Every worker's, not worker 0's alone.
  if (rounds_done_ == configuration_.warmup_rounds) {
    transport_.ledger().reset();
    weights_sent_before_ = 0;
  }
  if (configuration_.evaluates_after(rounds_done_ - 1) || configuration_.checkpoint.due_after(rounds_done_)) {
    await_evaluation();
  }
  if (turn_begins_at(rounds_done_, configuration_.warmup_rounds)) {
    // The other workers must not collect while worker 0 waits for its turn.
    const UntimedScope untimed;
    await_evaluation();
  }
  const double begin = monotonic_seconds();
  // Or the others could begin the first round before worker 0's clock runs.
  if (rounds_done_ == rounds_done_before(configuration_)) await_evaluation();
  const bool complete = actor_->collect(own_.data(), segment_, stop);
  const double collected = monotonic_seconds();
  if (!complete) shared_stop_.store(true);
  const WorkerReport report = report_of(complete, segment_, episodes_, collected - begin);
  // A checkpoint and the pool need all learners in one round, so they first make sure that nobody has given it up.
  const bool learns_at_once = configuration_.checkpoint.file.empty() && pool_ == nullptr;
  if (complete && learns_at_once) learn();
  const auto sum = [this](std::span<double> values) { sums_.add_up(values); };
  if (!join_reports(report, transport_.rank(), transport_.size(), sum, outcome)) {
    if (members_differ()) average_members(outcome);
    boundary_.rewind(episodes_);
    if (configuration_.checkpoint.unsaved_after(rounds_done_)) keep();
    return false;
  }
  if (!learns_at_once) learn();
  boundary_.mark(segment_, episodes_);
  join_replay_counts();
  ++rounds_done_;
  if (meeting_due()) {
    const PartScope transfer(TimePart::kTransfer);
    agreement_->meet(own_.span());
    learner_->take_agreed();
    if (!gossips_) std::copy_n(own_.data(), own_.size(), agreed_.data());
  }
  outcome.seconds = {collected - begin, monotonic_seconds() - collected};
  seen_ = members_differ() ? own_.span() : agreed_.span();
  if (members_differ() && configuration_.looks_after(rounds_done_ - 1)) average_members(outcome);
  if (configuration_.checkpoint.due_after(rounds_done_)) keep();
  return true;
}

void ParameterRounds::await_evaluation() {
  const CommunicationLedger before = transport_.ledger();
  double nothing = 0.0;
  sums_.add_up({&nothing, 1});
  transport_.ledger() = before;
}

void ParameterRounds::learn() {
  learner_->ingest(SegmentView(segment_.layout(), segment_.bytes(), 0, segment_.count()));
  take_own_updates(*learner_);
}

void ParameterRounds::average_members(RoundOutcome& outcome) {
  const UntimedScope untimed;
  const MemberAverage members = average_->measure(own_.span(), weights_sent_before_);
  seen_ = average_->average();
  if (!gossips_) return;
  outcome.members = members;
  std::copy_n(average_->average().data(), agreed_.size(), agreed_.data());
}

void ParameterRounds::join_replay_counts() {
  const std::optional<ReplayCounts> own = learner_->replay_counts();
  if (!own) return;
  std::array<double, 3> counts = {static_cast<double>(own->added), static_cast<double>(own->sampled),
                                  static_cast<double>(own->size)};
  sums_.add_up(counts);
  replay_counts_ = {static_cast<long>(counts[0]), static_cast<long>(counts[1]), static_cast<long>(counts[2])};
}

}  // namespace prl
