// What the ranks of an MPI job do together: messages, updates and meetings. The library's own requests for memory count
// as well.
#include <memory>
#include <string>
#include <vector>

#include "benchmarks/loops/gradient_updates.hpp"
#include "benchmarks/loops/meetings.hpp"
#include "benchmarks/loops/messages.hpp"
#include "benchmarks/steady/steady_loop.hpp"
#include "parallel/agree/server/mpi_gradient_server.hpp"

namespace prl {
namespace {

SteadyLoop exchanging(MpiSession& session, std::size_t bytes) {
  const auto transport = std::make_shared<MpiTransport>(session);
  const auto loop = std::make_shared<ExchangeLoop>(*transport, bytes / sizeof(float));
  return {"transport/exchange/mpi/bytes:" + std::to_string(bytes), [transport, loop] { loop->once(); }, true};
}

SteadyLoop updating(MpiSession& session, const std::string& name, AllReduce kind) {
  return parallel_loop<RankUpdateLoop>("agreement/update/" + name, session, Application::kAdam, kCountedFloats,
                                       by_messages(kind));
}

SteadyLoop meeting(MpiSession& session, const std::string& name, const MeetingMethod& method) {
  return parallel_loop<MeetingLoop>("meeting/" + name + "/mpi", group_of_ranks(session, method), session.rank(),
                                    kCountedFloats);
}

// Rank 0 pulls the parameters and pushes a gradient, by which rank 1 steps them.
class PushLoop {
 public:
  explicit PushLoop(const MpiSession& session) : session_(session) {
    const MpiServerRanks ranks{1, 1, kCountedFloats};
    if (session.rank() == 0) {
      member_ = std::make_unique<MpiGradientMember>(session, ranks, true);
    } else {
      server_ = std::make_unique<MpiGradientServer>(session, ranks, learner_.parameters(), learner_);
    }
  }

  void once() {
    if (member_) {
      member_->pull(learner_.parameters());
      member_->push(learner_.gradient(0), 1.0, true);
      return;
    }
    for (int call = 0; call < 2; ++call) session_.waiting().until([this] { return server_->poll(); });
  }

 private:
  const MpiSession& session_;
  OwnStorage storage_{1, kCountedFloats};
  FlatLearner learner_{storage_.spans(), Application::kAdam, 1};
  std::unique_ptr<MpiGradientMember> member_;
  std::unique_ptr<MpiGradientServer> server_;
};

}  // namespace

std::vector<SteadyLoop> rank_loops(MpiSession& session) {
  std::vector<SteadyLoop> loops = {
      exchanging(session, 4096),
      exchanging(session, 1 << 20),
      updating(session, "mpi", AllReduce::kDirect),
      updating(session, "mpi_ring", AllReduce::kRing),
      updating(session, "mpi_halving_doubling", AllReduce::kHalvingDoubling),
      parallel_loop<RankBoardLoop>("agreement/update/mpi_shared_memory", session, Application::kAdam, kCountedFloats),
      parallel_loop<RankMergeLoop>("server/merge/mpi", session, kCountedFloats),
      parallel_loop<PushLoop>("server/push/mpi", session),
      meeting(session, "server", at_a_server)};
  for (const GossipTopology graph : kGossipTopologies) {
    loops.push_back(meeting(session, std::string(name_of(graph)), gossip_over(graph)));
  }
  return loops;
}

}  // namespace prl
