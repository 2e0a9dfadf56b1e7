#include "runner/trainers/free_learner_rounds.hpp"

#include <algorithm>
#include <utility>

#include "parallel/agree/gossip/member_average.hpp"
#include "parallel/schedule/hogwild_worker.hpp"
#include "parallel/schedule/pair_worker.hpp"
#include "parallel/schedule/server_worker.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/trainers/free_learner_plan.hpp"
#include "runner/trainers/starting_parameters.hpp"

namespace prl {
namespace {

std::uint64_t most_open(const RunConfiguration& c) {
  return (kRoundsAhead + 1) * static_cast<std::uint64_t>(c.workers);
}

// Of parameters that are merged or averaged, with a lock each: small beside a second-level cache, and so large that a
// lock costs little beside it.
int pieces_of(std::size_t parameter_count) {
  constexpr std::size_t kPiece = 8192;
  return static_cast<int>((parameter_count + kPiece - 1) / kPiece);
}

std::size_t bytes_of_own(const RunConfiguration& c, std::size_t parameter_count) {
  const int pieces = pieces_of(parameter_count);
  if (merges_parameters(c)) return ServedParameters<float>::bytes(parameter_count, pieces, c.workers);
  return c.gossips() ? GossipBoard<float>::bytes(c.workers, parameter_count, pieces) : 0;
}

}  // namespace

FreeLearnerBoard::FreeLearnerBoard(const RunConfiguration& c, std::size_t parameter_count)
    : parameter_count_(parameter_count),
      locked_(c.agreement == Agreement::kServer),
      region_("the workers' reports", SegmentTickets::bytes_for(c.workers, most_open(c)) +
                                          SharedRegion::bytes_for<Words>(1) + bytes_of_own(c, parameter_count)),
      words_(region_.make<Words>()),
      tickets_(region_, c.workers, most_open(c)) {
  if (merges_parameters(c)) {
    merged_.emplace(region_, parameter_count, pieces_of(parameter_count), c.workers);
  } else if (c.gossips()) {
    copies_.emplace(region_, c.workers, parameter_count, pieces_of(parameter_count));
  } else {
    stepped_.emplace(c.workers, parameter_count, c.averages);
    HogwildState before = stepped_->snapshot();
    RunState state;
    before.add_state(state);
    restore_state(c, state);
    stepped_->restore(before);
  }
}

void FreeLearnerBoard::load(std::span<float> to, const Waiter& waiter) {
  if (merged_) {
    merged_->load(to, waiter);
  } else {
    std::optional<SharedLockHold> held;
    if (locked_) held.emplace(stepped_->lock(), waiter);
    stepped_->load(to);
  }
}

void FreeLearnerBoard::store(std::span<const float> from) {
  if (merged_) {
    merged_->store(from, waiter_for(1));
  } else if (copies_) {
    copies_->store(from);
  } else {
    stepped_->store(from);
  }
  words_.stored.store(true);
}

// A merge is finished by the next process of the worker: here it would have to wait for others.
bool FreeLearnerBoard::recover(int worker) {
  if (stepped_) stepped_->recover(worker);
  if (copies_) copies_->recover(worker);
  return tickets_.recover(worker);
}

FaultCounts FreeLearnerBoard::counts() const {
  FaultCounts counts = tickets_.counts();
  if (stepped_) counts.merges_lost = static_cast<long>(stepped_->pushes_lost());
  return counts;
}

double FreeLearnerBoard::average_copies(std::span<float> to, UnmeasuredRange unmeasured) {
  std::vector<const float*> copies;
  for (int member = 0; member < copies_->members(); ++member) copies.push_back(copies_->copy(member).data());
  return prl::average_copies<float>(copies, to, unmeasured);
}

FreeLearnerMember::FreeLearnerMember(const RunConfiguration& c, const NetworkLayout& layout, FreeLearnerBoard& board,
                                     int worker, std::unique_ptr<Actor> actor, Waiter waiter)
    : actor_(std::move(actor)),
      blocks_(segment_of(c, worker, nullptr).size_bytes()),
      storage_(board.merged() != nullptr ? 0 : layout.parameter_count),
      own_(board.merged() != nullptr ? board.merged()->own(worker) : storage_.span()),
      gradient_(layout.parameter_count) {
  const std::uint32_t start = board.tickets().starts(worker);
  const MergeSetting merging{c.merge_rate_or_mean(), c.refresh_after_merge};
  if (start > 0 && board.merged() != nullptr) board.merged()->recover(worker, merging.rate, waiter);
  start_parameters(c, layout, own_);
  const bool stands_in = start > 0 && board.has_parameters();
  if (stands_in && board.copies() == nullptr) board.load(own_, waiter);
  HogwildParameters* const stepped = board.stepped();
  learner_ = make_learner(rule_of_part(c.rule, c.workers), layout, plan_of_segments(c, worker, start),
                          {own_, {gradient_.span()}, stepped != nullptr ? &stepped->shared(worker) : nullptr});
  if (stepped != nullptr) {
    RunState state;
    learner_->add_state(state);
    restore_state(c, state);
    learner_->lose_steps(0, c.environments / c.workers);
  }
  const SegmentView segment = segment_of(c, worker, blocks_.data());
  if (stepped != nullptr) {
    worker_ = std::make_unique<HogwildWorker>(*stepped, worker, *actor_, *learner_, segment, c.solved_return,
                                              board.locked() ? std::optional(std::move(waiter)) : std::nullopt);
  } else if (board.copies() != nullptr) {
    pairs_ = std::make_unique<PairAveraging<float>>(*board.copies(), c.graph, worker, own_, c.seed, std::move(waiter));
    if (stands_in) pairs_->publish(own_);  // nothing was learned yet: it takes its copy as others have left it
    worker_ =
        std::make_unique<PairWorker>(*pairs_, worker, *actor_, *learner_, segment, c.agree_every, c.solved_return);
  } else {
    server_ = std::make_unique<MergingMember<float>>(*board.merged(), merging, std::move(waiter), worker);
    worker_ =
        std::make_unique<ServerWorker>(*server_, worker, *actor_, *learner_, segment, c.agree_every, c.solved_return);
  }
  if (c.stagger_resets) worker_->leave_out_first_episodes();
  worker_->start_after(rounds_done_before(c) * c.workers);
  // In the place of one that died: with new episodes and random numbers, and averages of its own optimiser from 0.
  if (start > 0) actor_->start_anew(first_step_of_start(start));
}

FreeLearnerRounds::FreeLearnerRounds(const RunConfiguration& c, const NetworkLayout& layout, FreeLearnerBoard& board,
                                     std::unique_ptr<Actor> actor, Companions& others)
    : AsynchronousRounds(c),
      board_(board),
      others_(others),
      member_(c, layout, board, 0, std::move(actor), waiter_for(c.workers, [&others] { others.check(); })) {
  board_.store(member_.own());
  begin_with(member_.learner(), member_.own());
}

std::span<float> FreeLearnerRounds::parameters() {
  if (board_.copies() == nullptr) board_.load(seen(), waiter_for(configuration().workers, [this] { others_.check(); }));
  return seen();
}

Waiter FreeLearnerRounds::waiter_until(const std::atomic<bool>& stop) {
  return waiter_for(configuration().workers, [this, &stop] {
    if (stop.load()) end();
    others_.check();
  });
}

double FreeLearnerRounds::work(const std::atomic<bool>& stop) {
  others_.check();
  const Waiter waiter = waiter_until(stop);
  SegmentTickets& tickets = board_.tickets();
  if (!tickets.begin(0, waiter)) {
    tickets.await_report(waiter);
    return 0.0;
  }
  member_.worker().pass_to_segment(tickets.ticket_of(0));
  SegmentReport report;
  if (member_.worker().work(stop, report)) {
    tickets.finish(0, report, waiter);
    return report.learning_seconds;
  }
  tickets.give_up(0);
  if (report.failed) end();
  return 0.0;
}

std::optional<FaultCounts> FreeLearnerRounds::faults() const {
  const std::optional<FaultCounts> of_processes = others_.faults();
  if (!of_processes) return std::nullopt;
  FaultCounts counts = board_.counts();
  counts.ended = of_processes->ended;
  counts.replaced = of_processes->replaced;
  return counts;
}

void FreeLearnerRounds::add_state(RunState& state) {
  AsynchronousRounds::add_state(state);
  if (board_.stepped() == nullptr) return;
  kept_ = board_.stepped()->snapshot();
  kept_.add_state(state);
  member_.learner().add_state(state);
}

void FreeLearnerRounds::charge_step_cost(bool charge) {
  board_.tickets().charge_step_cost(charge);
  member_.actor().charge_step_cost(charge);
}

}  // namespace prl
