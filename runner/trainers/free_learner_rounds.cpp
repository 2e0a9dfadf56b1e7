#include "runner/trainers/free_learner_rounds.hpp"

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

std::unique_ptr<SharedModel> make_model(const RunConfiguration& c, std::size_t count, SharedRegion& region) {
  if (merges_parameters(c)) return std::make_unique<MergingServerModel>(c, count, pieces_of(count), region);
  if (c.gossips()) return std::make_unique<GossipModel>(c, count, pieces_of(count), region);
  if (c.agreement == Agreement::kServer) return std::make_unique<GradientServerModel>(c, count);
  return std::make_unique<HogwildModel>(c, count);
}

}  // namespace

FreeLearnerBoard::FreeLearnerBoard(const RunConfiguration& c, std::size_t parameter_count)
    : parameter_count_(parameter_count),
      region_("the workers' reports", SegmentTickets::bytes_for(c.workers, most_open(c)) +
                                          SharedRegion::bytes_for<std::atomic<bool>>(1) +
                                          bytes_of_own(c, parameter_count)),
      stored_(region_.make<std::atomic<bool>>(false)),
      tickets_(region_, c.workers, most_open(c), c.order),
      model_(make_model(c, parameter_count, region_)),
      statistics_(statistics_range(NetworkLayout(c.network))) {
  if (pools_statistics(c)) pool_ = std::make_unique<SharedStatistics>(statistics_.end - statistics_.begin);
  if (c.in_rotation()) model_rotation_ = std::make_unique<Rotation>(c.workers);
  if (c.in_rotation() && pool_) pool_rotation_ = std::make_unique<Rotation>(c.workers);
}

// The successor of a dead worker repeats the segment that was lost, with all its turns.
RotationPlace FreeLearnerBoard::place_in(Rotation* rotation, int worker, int period, const Waiter& waiter) {
  if (rotation != nullptr) rotation->begin_round(worker, tickets_.finished_by(worker) / static_cast<unsigned>(period));
  return {rotation, worker, tickets_.ended(), waiter};
}

RotationPlace FreeLearnerBoard::join_rotation(int worker, int period, const Waiter& waiter) {
  return place_in(model_rotation_.get(), worker, period, waiter);
}

std::unique_ptr<StatisticsPool> FreeLearnerBoard::join_pool(int worker, const Waiter& waiter) {
  if (pool_ == nullptr) return nullptr;
  return std::make_unique<SharedStatisticsMember>(*pool_, place_in(pool_rotation_.get(), worker, 1, waiter), waiter);
}

void FreeLearnerBoard::store(std::span<const float> from) {
  model_->store(from);
  if (pool_) std::copy_n(from.data() + statistics_.begin, pool_->values.size(), pool_->values.data());
  stored_.store(true);
}

bool FreeLearnerBoard::recover(int worker) {
  model_->recover(worker);
  if (pool_) pool_->lock.unlock_after(worker);
  return tickets_.recover(worker);
}

FaultCounts FreeLearnerBoard::counts() const {
  FaultCounts counts = tickets_.counts();
  counts.merges_lost = model_->updates_lost();
  return counts;
}

FreeLearnerMember::FreeLearnerMember(const RunConfiguration& c, const NetworkLayout& layout, FreeLearnerBoard& board,
                                     int worker, std::unique_ptr<Actor> actor, Waiter waiter)
    : AsynchronousLearner(c, layout, worker, std::move(actor), board.model().storage_of(worker)) {
  SharedModel& model = board.model();
  const std::uint32_t start = board.tickets().starts(worker);
  if (start > 0) model.finish_recovery(worker, waiter);
  const bool stands_in = start > 0 && board.has_parameters();
  const std::uint64_t segments_done = board.tickets().finished_by(worker);
  const int period = merges_parameters(c) ? c.agree_every : 1;
  // What a dead worker had not yet merged lies in shared memory, and its successor goes on from there.
  const bool inherits = segments_done % static_cast<std::uint64_t>(period) != 0;
  if (!stands_in) start_parameters(c, layout, parameters());
  if (stands_in && !inherits) model.load(parameters(), waiter);
  start_learner(c, layout, start, model.shared_by(worker), board.join_pool(worker, waiter));
  link_ = model.join(c, *this, stands_in, waiter);
  this->worker().stand_in_after(segments_done);
  if (c.in_rotation()) this->worker().follow_rotation(board.join_rotation(worker, period, waiter));
  // In the place of one that died: with new episodes and random numbers, and averages of its own optimiser from 0.
  if (start > 0) this->actor().start_anew(first_step_of_start(start));
}

FreeLearnerRounds::FreeLearnerRounds(const RunConfiguration& c, const NetworkLayout& layout, FreeLearnerBoard& board,
                                     std::unique_ptr<Actor> actor, Companions& others)
    : AsynchronousRounds(c),
      board_(board),
      others_(others),
      member_(c, layout, board, 0, std::move(actor), waiter_until(stop_requested())) {
  board_.store(member_.own());
  begin_with(member_);
}

void FreeLearnerRounds::load_central() {
  board_.model().load(seen(), waiter_for(configuration().workers, [this] { others_.check(); }));
}

double FreeLearnerRounds::average_copies() {
  board_.model().add_unmerged(configuration(), board_.tickets(), seen());
  return board_.model().average(seen(), statistics());
}

Waiter FreeLearnerRounds::waiter_until(const std::atomic<bool>& stop) {
  return waiter_for(configuration().workers, [this, &stop] {
    if (stop.load()) end();
    others_.check();
  });
}

void FreeLearnerRounds::await_rest() {
  board_.tickets().pause(waiter_until(stop_requested()), [this] { hold_reports(); });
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
  board_.model().add_state(state, member_.learner());
}

void FreeLearnerRounds::charge_step_cost(bool charge) {
  board_.tickets().charge_step_cost(charge);
  member_.actor().charge_step_cost(charge);
}

}  // namespace prl
