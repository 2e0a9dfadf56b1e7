// The ranks with which an asynchronous learner synchronises over MPI. The headers of the workers, in parallel/schedule,
// have the equations and sources.
#pragma once

#include "parallel/agree/gossip/mpi_pair_averaging.hpp"
#include "parallel/agree/mpi_statistics.hpp"
#include "parallel/agree/server/mpi_gradient_server.hpp"
#include "parallel/agree/server/mpi_local_parameters.hpp"
#include "parallel/schedule/mpi/mpi_segment_desk.hpp"
#include "parallel/schedule/pair_worker.hpp"
#include "parallel/schedule/pushing_worker.hpp"
#include "parallel/schedule/server_worker.hpp"
#include "runner/trainers/async_learner.hpp"

namespace prl {

// The constructor of each kind of peers gives the local learner that method's loop.
struct MpiPeers {
  virtual ~MpiPeers() = default;
  // Copies the servers' parameters. Gossip has none and leaves `to` as it is.
  virtual void load(std::span<float> /*to*/) {}
  // Writes the average of resting workers that hold learning of their own. Gossip returns their disagreement.
  virtual double average(std::span<float> /*to*/, UnmeasuredRange /*unmeasured*/) { return 0.0; }
  // Workers other than 0 call this while they rest, so that they can answer its average().
  virtual void answer_calls() {}
  // The control messages that the pushes and pulls of a segment took.
  virtual CommunicationCount control_of(const SegmentReport& report) const = 0;
  virtual void leave() = 0;
};

struct ServerRanks : MpiPeers {
  ServerRanks(const RunConfiguration& c, const MpiSession& session, const MpiServerRanks& ranks)
      : servers(session, ranks, c.refresh_after_merge), shards(static_cast<std::uint64_t>(c.server_shards)) {}
  void load(std::span<float> to) override { servers.look(to); }
  void leave() override { servers.leave(); }
  CommunicationCount calls(std::uint64_t count) const {
    return {count * shards * (sizeof(ServerCall) + sizeof(ServerAnswer)), 2 * count * shards, 0.0, 0.0};
  }

  MpiGradientMember servers;
  std::uint64_t shards;
};

// Servers that take gradients (Gorila): a push and a pull are a call each.
struct GradientServerRanks final : ServerRanks {
  GradientServerRanks(const RunConfiguration& c, const MpiSession& session, const MpiServerRanks& ranks,
                      AsyncLearner& local)
      : ServerRanks(c, session, ranks) {
    local.make_worker<PushingWorker>(c, servers, c.solved_return);
  }
  CommunicationCount control_of(const SegmentReport& done) const override { return calls(done.pushes + done.pulls); }
};

// Servers that take parameters: the answer to a push is the pull.
struct MergingServerRanks final : ServerRanks {
  MergingServerRanks(const RunConfiguration& c, const MpiSession& session, const MpiServerRanks& ranks,
                     AsyncLearner& local)
      : ServerRanks(c, session, ranks), learner(local), locals(session, evaluated_workers(c), c.agree_every) {
    local.make_worker<ServerWorker>(c, servers, c.agree_every, c.solved_return);
  }
  double average(std::span<float> to, UnmeasuredRange /*unmeasured*/) override {
    locals.include_unmerged(learner.own(), learner.worker().segments_done(), to);
    return 0.0;
  }
  void answer_calls() override { locals.answer(learner.own(), learner.worker().segments_done()); }
  CommunicationCount control_of(const SegmentReport& done) const override { return calls(done.pushes); }
  void leave() override {
    locals.leave(learner.own(), learner.worker().segments_done());
    servers.leave();
  }

  AsyncLearner& learner;
  MpiLocalParameters locals;
};

// Makes the pool of statistics if the run has one and this is the rank that hands out segments.
inline std::unique_ptr<MpiStatisticsServer> serve_statistics(const RunConfiguration& c, const MpiSession& session,
                                                             const MpiServerRanks& ranks,
                                                             std::span<const float> parameters) {
  if (session.rank() != ranks.desk() || !pools_statistics(c)) return nullptr;
  const BufferLayout buffers = NetworkLayout(c.network).buffers;
  return std::make_unique<MpiStatisticsServer>(session, parameters.subspan(buffers.offset, buffers.size()));
}

// Gossip (AD-PSGD) has no server to hand out segments and to pool statistics, so the thread that answers for rank 0's
// copy does both.
struct GossipRanks final : MpiPeers {
  GossipRanks(const RunConfiguration& c, const MpiSession& session, const MpiServerRanks& ranks, AsyncLearner& local)
      : desk(session.rank() == ranks.desk()
                 ? std::make_unique<MpiSegmentDesk>(session, ranks, arrival_gate(), c.min_share_to_keep())
                 : nullptr),
        pool(serve_statistics(c, session, ranks, local.own())),
        pairs(session, c.graph, local.own(), c.seed,
              [this] { return (desk && desk->poll()) || (pool && pool->poll(arrival_gate())); }) {
    local.make_worker<PairWorker>(c, pairs, c.agree_every, c.solved_return);
  }
  double average(std::span<float> to, UnmeasuredRange unmeasured) override {
    return pairs.average_copies(to, unmeasured).disagreement;
  }
  CommunicationCount control_of(const SegmentReport& done) const override {
    return {done.pushes * sizeof(PairRequest), done.pushes, 0.0, 0.0};
  }
  void leave() override { pairs.leave(); }

  std::unique_ptr<MpiSegmentDesk> desk;
  std::unique_ptr<MpiStatisticsServer> pool;
  MpiPairAveraging<float> pairs;
};

}  // namespace prl
