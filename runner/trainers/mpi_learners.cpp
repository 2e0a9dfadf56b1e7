// Asynchronous learners as MPI ranks. They synchronise with further ranks that serve parameters, of which the first also
// hands out the segments, or they average their copies in pairs.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "parallel/agree/share_parameters.hpp"
#include "parallel/schedule/mpi/mpi_segments.hpp"
#include "parallel/transport/mpi/mpi_transport.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/trainers/async_learners_trainer.hpp"
#include "runner/trainers/factories.hpp"
#include "runner/trainers/mpi_peers.hpp"
#include "runner/trainers/starting_parameters.hpp"

namespace prl {
namespace {

// A rank that learns, with its ends of the segments and of the synchronisation.
class MpiLearner : public AsyncLearner {
 public:
  // `start`: the parameters that all ranks start from.
  MpiLearner(const RunConfiguration& configuration, const NetworkLayout& layout, const MpiSession& session,
             const MpiServerRanks& ranks, std::unique_ptr<Actor> actor, std::span<const float> start);
  ~MpiLearner() { destroy_worker(); }

  const ExchangeGate& gate() const { return *gate_; }
  MpiSegments& segments() { return segments_; }
  MpiPeers& peers() { return *peers_; }
  // Once segments have ended.
  void leave() { peers_->leave(); }

 private:
  std::unique_ptr<ExchangeGate> gate_;  // The servers keep the turns, so this one only numbers the segments.
  MpiSegments segments_;
  std::unique_ptr<MpiPeers> peers_;
};

MpiLearner::MpiLearner(const RunConfiguration& c, const NetworkLayout& layout, const MpiSession& session,
                       const MpiServerRanks& ranks, std::unique_ptr<Actor> actor, std::span<const float> start)
    : AsyncLearner(c, layout, session.rank(), std::move(actor)),
      gate_(make_gate(c.order, c.workers)),
      segments_(session, ranks, *gate_) {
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
  worker().follow(*gate_);
}

class MpiLearners final : public AsyncLearners {
 public:
  MpiLearners(MpiSession& session, MpiLearner& local) : session_(session), local_(local) {}

  AsyncLearner& local() override { return local_; }
  const ExchangeGate& gate() const override { return local_.gate(); }
  void await_workers() override { local_.segments().pause(); }
  void open_until(std::uint64_t limit) override { local_.segments().open_until(limit, charged_); }
  bool failed() const override { return failed_; }
  void await_rest(const std::function<void()>& meanwhile) override { local_.segments().pause(meanwhile); }

  void await_report(const std::atomic<bool>& stop) override {
    local_.segments().await_news([&stop] { return stop.load(); });
  }

  double work(const std::atomic<bool>& stop) override {
    MpiSegments& segments = local_.segments();
    if (!segments.begin()) {
      if (gate().repeatable()) {
        segments.await_answer();
      } else {
        await_report(stop);
      }
      return 0.0;
    }
    local_.worker().pass_to_segment(segments.segment());
    SegmentReport report;
    const bool finished = local_.worker().work(stop, report);
    if (finished) segments.finish(report);
    failed_ = report.failed;
    return finished ? report.learning_seconds : 0.0;
  }

  bool take(SegmentReport& report, CommunicationLedger& ledger) override {
    if (failed_ || !local_.segments().take(report)) return false;
    failed_ = report.failed;
    if (failed_) return false;
    ledger.add(Purpose::kControl, {MpiSegments::kBytesOfSegment, MpiSegments::kMessagesOfSegment, 0.0, 0.0});
    ledger.add(Purpose::kControl, local_.peers().control_of(report));
    return true;
  }

  void end() override {
    session_.stop().store(true);
    local_.segments().end();
    ended_ = true;
  }

  void charge_step_cost(bool charge) override {
    charged_ = charge;
    local_.actor().charge_step_cost(charge);
  }

  double gather(std::span<float> policy, UnmeasuredRange statistics) override {
    local_.peers().load(policy);
    return local_.peers().average(policy, statistics);
  }

  // After the last round, lets the others leave.
  void end_segments() {
    if (!ended_) local_.segments().end();
  }

 private:
  MpiSession& session_;
  MpiLearner& local_;
  bool charged_ = true;
  bool ended_ = false;
  bool failed_ = false;  // an environment of some worker
};

// Takes a worker's notice that it has no further turn (MpiSegments::end_turns), if one has come.
bool take_end_of_turns(const MpiSession& session) {
  const MpiChannel<int> notices(session, kTurnsEndTag);
  const std::optional<int> worker = notices.probe();
  if (worker) notices.take(*worker);
  return worker.has_value();
}

// Calls until all workers have left.
void serve_calls(const RunConfiguration& c, const MpiSession& session, const MpiServerRanks& ranks,
                 std::span<const float> parameters, MpiParameterServer<float>& server) {
  const std::unique_ptr<ExchangeGate> server_gate = make_gate(c.order, c.workers);
  const std::unique_ptr<ExchangeGate> pool_gate = make_gate(c.order, c.workers);
  std::optional<MpiSegmentDesk> desk;
  if (session.rank() == ranks.desk()) desk.emplace(session, ranks, *server_gate, c.min_share_to_keep());
  const std::unique_ptr<MpiStatisticsServer> pool = serve_statistics(c, session, ranks, parameters);
  int taking_turns = server_gate->repeatable() ? c.workers : 0;
  while (!server.all_left() || (desk && !desk->ended()) || taking_turns > 0) {
    // Once a worker has given up its turns, the others must not wait for them.
    const bool keeps_order = taking_turns == c.workers;
    server.follow(keeps_order ? *server_gate : arrival_gate());
    session.waiting().until([&] {
      const bool handed_out = desk && desk->poll();
      const bool pooled = pool && pool->poll(keeps_order ? *pool_gate : arrival_gate());
      if (server.poll() || handed_out || pooled) return true;
      if (taking_turns == 0 || !take_end_of_turns(session)) return false;
      --taking_turns;
      return true;
    });
  }
}

void serve_parameters(const TrainerInputs& inputs, const MpiSession& session, const MpiServerRanks& ranks,
                      std::span<float> parameters) {
  const RunConfiguration& c = inputs.configuration;
  if (merges_parameters(c)) {
    MpiParameterServer<float> server(session, ranks, parameters, c.merge_rate_or_mean());
    return serve_calls(c, session, ranks, parameters, server);
  }
  AlignedBuffer<float> gradient(ranks.parameter_count);
  const auto stepped = make_learner(c.rule, inputs.layout, plan_of_segments(c, 0), {parameters, {gradient.span()}});
  stepped->pass_to_round(rounds_done_before(c) * c.workers);
  MpiGradientServer server(session, ranks, parameters, *stepped, rounds_done_before(c) * c.workers);
  serve_calls(c, session, ranks, parameters, server);
}

}  // namespace

void learn_asynchronously_as_rank(const TrainerInputs& inputs, MpiSession& session, const LearnerMain& learner_main) {
  const RunConfiguration& c = inputs.configuration;
  const MpiServerRanks ranks{c.workers, c.mode.serving_ranks, inputs.layout.parameter_count};
  AlignedBuffer<float> parameters(inputs.layout.parameter_count);
  if (session.rank() == 0) start_parameters(c, inputs.layout, parameters.span());
  MpiTransport transport(session);
  share_parameters(transport, parameters.span());
  if (session.rank() >= c.workers) return serve_parameters(inputs, session, ranks, parameters.span());
  MpiLearner learner(c, inputs.layout, session, ranks, make_own_actor(inputs, session.rank()), parameters.span());
  if (session.rank() == 0) {
    MpiLearners learners(session, learner);
    train_async_learners(c, learners, learner_main);
    learners.end_segments();
  } else {
    serve_segments(learner.segments(), learner.worker(), learner.actor(), session.stop(),
                   [&learner] { learner.peers().answer_calls(); });
  }
  learner.leave();
}

}  // namespace prl
