// What the ranks of an MPI job do together: messages, updates and meetings. The library's own requests for memory count
// as well.
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "benchmarks/micro/support/flat_learner.hpp"
#include "benchmarks/steady/steady_loop.hpp"
#include "parallel/agree/all_reduce/mpi_gradient_board.hpp"
#include "parallel/agree/all_reduce/transport_gradients.hpp"
#include "parallel/agree/gossip/parameter_gossip.hpp"
#include "parallel/agree/server/mpi_gradient_server.hpp"
#include "parallel/agree/server/server_average.hpp"
#include "parallel/transport/mpi/mpi_transport.hpp"

namespace prl {
namespace {

constexpr std::size_t kFloats = 10'000;
constexpr std::uint64_t kSeed = 1;

SteadyLoop exchanging(MpiSession& session, std::size_t bytes) {
  struct Exchanged {
    MpiTransport transport;
    std::vector<std::byte> sent, received;
  };
  const auto e = std::make_shared<Exchanged>(
      Exchanged{MpiTransport(session), std::vector<std::byte>(bytes), std::vector<std::byte>(bytes)});
  const int other = 1 - session.rank();
  return {"transport/exchange/mpi/bytes:" + std::to_string(bytes),
          [e, other] { e->transport.exchange(other, e->sent, other, e->received, Purpose::kControl); }, true};
}

struct Stepped {
  AlignedBuffer<float> parameters{kFloats}, gradient{kFloats};
  FlatLearner learner{{parameters.span(), {gradient.span()}}, Application::kAdam, 1};
};

SteadyLoop updating(MpiSession& session, const std::string& name, AllReduce kind) {
  struct Updated : Stepped {
    Updated(MpiSession& session, AllReduce kind)
        : transport(session), agreement(transport, kFloats, 1, make_collective(kind, transport, kFloats)) {}
    MpiTransport transport;
    TransportGradients agreement;
  };
  const auto updated = std::make_shared<Updated>(session, kind);
  return {"agreement/update/" + name, [updated] { updated->agreement.update(updated->learner); }, true};
}

SteadyLoop updating_on_a_board(const MpiSession& session) {
  struct Updated {
    explicit Updated(const MpiSession& session)
        : board(make_board_of_ranks(session, kFloats)),
          learner({board.parameters(), {board.gradient(session.rank(), 0)}}, Application::kAdam, 1),
          agreement(board, session.rank(), waiter_on_board(session)) {}
    GradientBoard board;
    FlatLearner learner;
    SharedGradients agreement;
  };
  const auto updated = std::make_shared<Updated>(session);
  return {"agreement/update/mpi_shared_memory", [updated] { updated->agreement.update(updated->learner); }, true};
}

template <typename Make>
SteadyLoop meeting(MpiSession& session, const std::string& name, const Make& make) {
  struct Met {
    MpiTransport transport;
    std::unique_ptr<ParameterSync<float>> agreement;
    std::vector<float> own = std::vector<float>(kFloats, 1.0F);
  };
  const auto met = std::make_shared<Met>(Met{MpiTransport(session), nullptr});
  met->agreement = make(met->transport);
  return {"meeting/" + name + "/mpi", [met] { met->agreement->meet(met->own); }, true};
}

// Rank 0's parameters merged by rank 1, then stepped by it.
struct Served : Stepped {
  Served(const MpiSession& session, bool steps) : waiting(session.waiting()) {
    const MpiServerRanks ranks{1, 1, kFloats};
    if (session.rank() == 0) {
      member.emplace(session, ranks, true);
    } else {
      server = steps ? std::make_unique<MpiGradientServer>(session, ranks, parameters.span(), learner)
                     : std::make_unique<MpiParameterServer<float>>(session, ranks, parameters.span(), 0.5);
    }
  }
  void answer(int calls) {
    for (int call = 0; call < calls; ++call) waiting.until([this] { return server->poll(); });
  }

  const MpiWaiting& waiting;
  std::optional<MpiGradientMember> member;
  std::unique_ptr<MpiParameterServer<float>> server;
};

SteadyLoop merging(const MpiSession& session) {
  const auto served = std::make_shared<Served>(session, false);
  return {"server/merge/mpi",
          [served] { served->member ? void(served->member->meet(served->parameters.span())) : served->answer(1); },
          true};
}

SteadyLoop pushing(const MpiSession& session) {
  const auto served = std::make_shared<Served>(session, true);
  return {"server/push/mpi",
          [served] {
            if (!served->member) return served->answer(2);
            served->member->pull(served->parameters.span());
            served->member->push(served->gradient.span(), 1.0, true);
          },
          true};
}

}  // namespace

std::vector<SteadyLoop> rank_loops(MpiSession& session) {
  std::vector<SteadyLoop> loops = {exchanging(session, 4096),
                                   exchanging(session, 1 << 20),
                                   updating(session, "mpi", AllReduce::kDirect),
                                   updating(session, "mpi_ring", AllReduce::kRing),
                                   updating(session, "mpi_halving_doubling", AllReduce::kHalvingDoubling),
                                   updating_on_a_board(session),
                                   merging(session),
                                   pushing(session),
                                   meeting(session, "server", [](Transport& transport) {
                                     return std::make_unique<ServerAverage<float>>(transport,
                                                                                   std::vector<float>(kFloats));
                                   })};
  for (const GossipTopology graph : kGossipTopologies) {
    loops.push_back(meeting(session, std::string(name_of(graph)), [graph](Transport& transport) {
      return make_gossip<float>(transport, graph, kSeed, kFloats);
    }));
  }
  return loops;
}

}  // namespace prl
