// Asynchronous learners in threads or processes. They step shared parameters without locks (Hogwild, as in A3C), send
// gradients or parameters to a server in shared memory, or average their copies in pairs (AD-PSGD).
#include "parallel/agree/shared_statistics.hpp"
#include "parallel/transport/core_share.hpp"
#include "runner/process/interrupt.hpp"
#include "runner/trainers/async_learners_trainer.hpp"
#include "runner/trainers/factories.hpp"
#include "runner/trainers/shared_models.hpp"
#include "runner/trainers/starting_parameters.hpp"

namespace prl {
namespace {

std::uint64_t most_open(const RunConfiguration& c) {
  return (kRoundsAhead + 1) * static_cast<std::uint64_t>(c.workers);
}

// Parameters are merged or averaged in pieces with a lock each. A piece is small beside a second-level cache, and so
// large that its lock costs little.
int pieces_of(std::size_t parameter_count) {
  constexpr std::size_t kPiece = 8192;
  return static_cast<int>((parameter_count + kPiece - 1) / kPiece);
}

std::size_t bytes_of_own(const RunConfiguration& c, std::size_t parameter_count) {
  const int pieces = pieces_of(parameter_count);
  if (merges_parameters(c)) return ServedParameters<float>::bytes(parameter_count, pieces, c.workers);
  return c.gossips() ? GossipBoard<float>::bytes(c.workers, parameter_count, pieces) : 0;
}

std::unique_ptr<SharedModel> make_model(const RunConfiguration& c, std::size_t count, const ExchangeGate& gate,
                                        SharedRegion& region) {
  if (merges_parameters(c)) return std::make_unique<MergingServerModel>(c, count, pieces_of(count), region);
  if (c.gossips()) return std::make_unique<GossipModel>(c, count, pieces_of(count), region);
  if (c.agreement == Agreement::kServer) return std::make_unique<GradientServerModel>(c, count, gate);
  return std::make_unique<HogwildModel>(c, count, gate);
}

// What the workers of a run share: the model, in the form that the agreement wants, the tickets, and the pool of
// normalisation statistics.
class LearnerBoard {
 public:
  explicit LearnerBoard(const RunConfiguration& configuration, std::size_t parameter_count);

  SharedModel& model() { return *model_; }
  SegmentTickets& tickets() { return tickets_; }
  // Gives a worker its access to the pool, or null if the run has none.
  std::unique_ptr<StatisticsPool> join_pool(int worker, const Waiter& waiter);
  // Gives a worker its place at the model's gate, where it takes turns after every `period`-th segment.
  GatePlace join_gate(int worker, int period, const Waiter& waiter);
  const ExchangeGate& gate() const { return *model_gate_; }
  // Stores the run's initial parameters, before anybody works.
  void store(std::span<const float> from);
  bool has_parameters() const { return stored_.load(); }
  // Puts right what a worker that has died held, as far as nobody has to be waited for. Returns whether it had finished a
  // segment since it was started.
  bool recover(int worker);
  // Segments and merges of FaultCounts.
  FaultCounts counts() const;

 private:
  GatePlace place_at(ExchangeGate& gate, int worker, int period, const Waiter& waiter);

  // The model and the pool have a gate each, so that a turn at the pool holds nobody up at the model.
  std::unique_ptr<ExchangeGate> model_gate_;
  std::unique_ptr<ExchangeGate> pool_gate_;
  SharedRegion region_;
  std::atomic<bool>& stored_;
  SegmentTickets tickets_;
  std::unique_ptr<SharedModel> model_;
  UnmeasuredRange statistics_;
  std::unique_ptr<SharedStatistics> pool_;
};

LearnerBoard::LearnerBoard(const RunConfiguration& c, std::size_t parameter_count)
    : model_gate_(make_gate(c.order, c.workers)),
      pool_gate_(make_gate(c.order, c.workers)),
      region_("the workers' reports", SegmentTickets::bytes_for(c.workers, most_open(c)) +
                                          SharedRegion::bytes_for<std::atomic<bool>>(1) +
                                          bytes_of_own(c, parameter_count)),
      stored_(region_.make<std::atomic<bool>>(false)),
      tickets_(region_, c.workers, most_open(c), *model_gate_, c.min_share_to_keep()),
      model_(make_model(c, parameter_count, *model_gate_, region_)),
      statistics_(statistics_range(NetworkLayout(c.network))) {
  if (pools_statistics(c)) pool_ = std::make_unique<SharedStatistics>(statistics_.end - statistics_.begin);
}

// The successor of a dead worker repeats the segment that was lost, with all its turns.
GatePlace LearnerBoard::place_at(ExchangeGate& gate, int worker, int period, const Waiter& waiter) {
  gate.begin_round(worker, tickets_.finished_by(worker) / static_cast<unsigned>(period));
  return {gate, worker, tickets_.ended(), waiter};
}

GatePlace LearnerBoard::join_gate(int worker, int period, const Waiter& waiter) {
  return place_at(*model_gate_, worker, period, waiter);
}

std::unique_ptr<StatisticsPool> LearnerBoard::join_pool(int worker, const Waiter& waiter) {
  if (pool_ == nullptr) return nullptr;
  return std::make_unique<SharedStatisticsMember>(*pool_, place_at(*pool_gate_, worker, 1, waiter), waiter);
}

void LearnerBoard::store(std::span<const float> from) {
  model_->store(from);
  if (pool_) std::copy_n(from.data() + statistics_.begin, pool_->values.size(), pool_->values.data());
  stored_.store(true);
}

bool LearnerBoard::recover(int worker) {
  model_->recover(worker);
  if (pool_) pool_->lock.unlock_after(worker);
  return tickets_.recover(worker);
}

FaultCounts LearnerBoard::counts() const {
  FaultCounts counts = tickets_.counts();
  counts.merges_lost = model_->updates_lost();
  return counts;
}

class SharedLearner : public AsyncLearner {
 public:
  // `waiter` is how it waits for its turn at the server or at a copy.
  SharedLearner(const RunConfiguration& configuration, const NetworkLayout& layout, LearnerBoard& board, int worker,
                std::unique_ptr<Actor> actor, const Waiter& waiter);
  ~SharedLearner() { destroy_worker(); }

 private:
  ModelLink link_;
};

SharedLearner::SharedLearner(const RunConfiguration& c, const NetworkLayout& layout, LearnerBoard& board, int worker,
                             std::unique_ptr<Actor> actor, const Waiter& waiter)
    : AsyncLearner(c, layout, worker, std::move(actor), board.model().storage_of(worker)) {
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
  this->worker().follow(board.gate());
  this->worker().wait_at(board.join_gate(worker, period, waiter));
  // A worker that replaces a dead one begins with new episodes, new random numbers and a new optimiser state.
  if (start > 0) this->actor().start_anew(first_step_of_start(start));
}

class SharedLearners final : public AsyncLearners {
 public:
  SharedLearners(const TrainerInputs& inputs, LearnerBoard& board, WorkerGroup& others)
      : configuration_(inputs.configuration),
        board_(board),
        others_(others),
        local_(configuration_, inputs.layout, board, 0, make_own_actor(inputs, 0), waiter_until(stop_requested())) {
    board_.store(local_.own());
  }

  AsyncLearner& local() override { return local_; }
  const ExchangeGate& gate() const override { return board_.gate(); }
  void open_until(std::uint64_t limit) override { board_.tickets().open_until(limit); }
  bool take(SegmentReport& report, CommunicationLedger& /*ledger*/) override { return board_.tickets().take(report); }
  bool failed() const override { return board_.tickets().ended().load(); }
  void await_workers() override { board_.tickets().await_workers(waiter_until(stop_requested())); }
  void await_report(const std::atomic<bool>& stop) override { board_.tickets().await_report(waiter_until(stop)); }
  void end() override { board_.tickets().end(); }

  void await_rest(const std::function<void()>& meanwhile) override {
    board_.tickets().pause(waiter_until(stop_requested()), meanwhile);
  }

  double work(const std::atomic<bool>& stop) override {
    others_.check();
    const Waiter waiter = waiter_until(stop);
    SegmentTickets& tickets = board_.tickets();
    if (!tickets.begin(0, waiter)) {
      tickets.await_report_or_segment(waiter);
      return 0.0;
    }
    local_.worker().pass_to_segment(tickets.ticket_of(0));
    SegmentReport report;
    if (local_.worker().work(stop, report)) {
      tickets.finish(0, report, waiter);
      return report.learning_seconds;
    }
    tickets.give_up(0);
    if (report.failed) end();
    return 0.0;
  }

  std::optional<FaultCounts> faults() const override {
    const std::optional<FaultCounts> of_processes = others_.faults();
    if (!of_processes) return std::nullopt;
    FaultCounts counts = board_.counts();
    counts.ended = of_processes->ended;
    counts.replaced = of_processes->replaced;
    return counts;
  }

  void charge_step_cost(bool charge) override {
    board_.tickets().charge_step_cost(charge);
    local_.actor().charge_step_cost(charge);
  }

  double gather(std::span<float> policy, UnmeasuredRange statistics) override {
    SharedModel& model = board_.model();
    model.load(policy, waiter_for(configuration_.workers, [this] { others_.check(); }));
    model.add_unmerged(configuration_, board_.tickets(), policy);
    return model.average(policy, statistics);
  }

  void add_state(RunState& state) override { board_.model().add_state(state, local_.learner()); }

 private:
  Waiter waiter_until(const std::atomic<bool>& stop) {
    return waiter_for(configuration_.workers, [this, &stop] {
      if (stop.load()) end();
      others_.check();
    });
  }

  const RunConfiguration& configuration_;
  LearnerBoard& board_;
  WorkerGroup& others_;
  SharedLearner local_;
};

}  // namespace

void learn_asynchronously(const TrainerInputs& inputs, const LearnerMain& learner_main) {
  const RunConfiguration& c = inputs.configuration;
  require_threads(c);
  LearnerBoard board(c, inputs.layout.parameter_count);
  const auto serve = [&](int worker) {
    request_precise_sleep();
    const CoreShare share(worker, c.workers);
    SharedLearner learner(c, inputs.layout, board, worker, make_own_actor(inputs, worker), waiter_for(c.workers));
    learner.worker().serve(board.tickets(), waiter_for(c.workers));
  };
  WorkerGroup others(
      place_of_workers(c), c.workers, serve, [&board] { board.tickets().end(); },
      [&board](int worker) { return board.recover(worker); });
  const CoreShare share(0, c.workers);
  SharedLearners learners(inputs, board, others);
  train_async_learners(c, learners, learner_main);
}

}  // namespace prl
