// Threads that agree on parameters: by servers, by gossip, by stepping them without locks; and what lies between
// free-running actors and a learner.
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "algorithms/optimisers/optimiser.hpp"
#include "benchmarks/micro/support/flat_learner.hpp"
#include "benchmarks/steady/loop_team.hpp"
#include "benchmarks/steady/steady_loop.hpp"
#include "parallel/agree/all_reduce/compressed_gradients.hpp"
#include "parallel/agree/gossip/pair_averaging.hpp"
#include "parallel/agree/gossip/parameter_gossip.hpp"
#include "parallel/agree/hogwild_parameters.hpp"
#include "parallel/agree/server/merging_server.hpp"
#include "parallel/agree/server/server_average.hpp"
#include "parallel/agree/server/shared_average.hpp"
#include "parallel/schedule/parameter_versions.hpp"
#include "parallel/schedule/trajectory_queues.hpp"
#include "parallel/transport/codec/codec_setting.hpp"
#include "parallel/transport/shared_memory_transport.hpp"

namespace prl {
namespace {

constexpr std::size_t kFloats = 10'000;
constexpr std::uint64_t kSeed = 1;

using Once = std::function<void()>;

// `make(member)` gives what a member does in an iteration, with all that it works on.
SteadyLoop together(const std::string& name, int members, const std::function<Once(int member)>& make) {
  std::vector<Once> each;
  for (int member = 0; member < members; ++member) each.push_back(make(member));
  const auto team = std::make_shared<LoopTeam>(std::move(each));
  return {name + "/threads", [team] { team->once(); }, true};
}

// Members' own parameters and an agreement on them; `board` is what they share.
template <typename Scalar, typename Board, typename Agreement>
Once meeting(std::shared_ptr<Board> board, std::shared_ptr<Agreement> agreement) {
  const auto own = std::make_shared<std::vector<Scalar>>(kFloats, Scalar(1));
  return [board = std::move(board), agreement = std::move(agreement), own] { agreement->meet(*own); };
}

// By messages through shared memory. `make(transport)` gives the member's agreement.
template <typename Make>
SteadyLoop by_messages(const std::string& name, int members, const Make& make) {
  struct Member {
    SharedMemoryTransport transport;
    std::unique_ptr<ParameterSync<float>> agreement;
    Meeting meet(std::span<float> parameters) { return agreement->meet(parameters); }
  };
  const auto mailboxes = std::make_shared<SharedMailboxes>(members);
  return together(name, members, [&](int rank) {
    const auto member = std::make_shared<Member>(Member{SharedMemoryTransport(*mailboxes, rank), nullptr});
    member->agreement = make(member->transport);
    return meeting<float>(mailboxes, member);
  });
}

SteadyLoop averaging() {
  return by_messages("meeting/server", 2, [](Transport& transport) {
    return std::make_unique<ServerAverage<float>>(transport, std::vector<float>(kFloats));
  });
}

SteadyLoop gossiping(GossipTopology graph) {
  return by_messages("meeting/" + std::string(name_of(graph)), 4,
                     [graph](Transport& transport) { return make_gossip<float>(transport, graph, kSeed, kFloats); });
}

template <typename Board>
struct Shared {
  template <typename... Arguments>
  explicit Shared(std::size_t bytes, Arguments... arguments) : region("members", bytes), board(region, arguments...) {}
  SharedRegion region;
  Board board;
};

SteadyLoop pairing() {
  constexpr int kMembers = 2;
  using Board = GossipBoard<float>;
  const auto shared = std::make_shared<Shared<Board>>(Board::bytes(kMembers, kFloats), kMembers, kFloats);
  return together("meeting/pairs", kMembers, [&](int member) {
    const std::vector<float> initial(kFloats, 1.0F);
    return meeting<float>(shared, std::make_shared<PairAveraging<float>>(shared->board, GossipTopology::kRandomPairs,
                                                                         member, initial, kSeed, waiter_for(kMembers)));
  });
}

SteadyLoop merging() {
  constexpr int kPieces = 4;
  using Board = ServedParameters<float>;
  const auto shared = std::make_shared<Shared<Board>>(Board::bytes(kFloats, kPieces), kFloats, kPieces);
  return together("server/merge", 2, [&](int) {
    return meeting<float>(
        shared, std::make_shared<MergingMember<float>>(shared->board, MergeSetting{0.5, true}, waiter_for(2)));
  });
}

SteadyLoop averaging_tables() {
  constexpr int kMembers = 2;
  using Board = AverageBoard<double>;
  const auto shared = std::make_shared<Shared<Board>>(Board::bytes(kMembers, kFloats), kMembers, kFloats);
  return together("tabular/server", kMembers, [&](int member) {
    return meeting<double>(shared,
                           std::make_shared<SharedAverage<double>>(shared->board, member, waiter_for(kMembers)));
  });
}

SteadyLoop compressing(const std::string& codec) {
  constexpr int kMembers = 2;
  struct Member {
    Member(SharedMailboxes& mailboxes, int rank, std::unique_ptr<Codec> codec)
        : transport(mailboxes, rank), agreement(transport, kFloats, std::move(codec)) {}
    AlignedBuffer<float> parameters{kFloats}, gradient{kFloats};
    FlatLearner learner{{parameters.span(), {gradient.span()}}, Application::kAdam, 1};
    SharedMemoryTransport transport;
    CompressedGradients agreement;
  };
  const auto mailboxes = std::make_shared<SharedMailboxes>(kMembers);
  return together("agreement/update/" + codec, kMembers, [&](int rank) -> Once {
    const auto member =
        std::make_shared<Member>(*mailboxes, rank, make_codec(parse_codec(codec), kFloats, kSeed, rank));
    return [mailboxes, member] { member->agreement.update(member->learner); };
  });
}

// Hogwild: parameters copied, and stepped with averages that all share.
SteadyLoop stepping_shared(const std::string& name, OptimiserKind kind) {
  constexpr int kMembers = 2;
  struct Member {
    Optimiser optimiser;
    std::vector<float> copy = std::vector<float>(kFloats);
    std::vector<float> gradient = std::vector<float>(kFloats, 1e-3F);
  };
  const auto shared = std::make_shared<HogwildParameters>(kMembers, kFloats, AverageSharing::kShared);
  OptimiserSetting setting;
  setting.kind = kind;
  return together("step/shared/" + name, kMembers, [&](int worker) -> Once {
    const auto member = std::make_shared<Member>(Member{Optimiser(kFloats, setting, 1, &shared->shared(worker))});
    return [shared, member, worker] {
      shared->load(member->copy);
      shared->begin_push(worker);
      member->optimiser.step({0, kFloats}, {}, member->gradient, 1.0);
      member->optimiser.finish_update();
      shared->end_push(worker);
    };
  });
}

// An actor takes the latest parameters and puts a segment into its queue; the learner takes it and publishes others.
SteadyLoop running_freely() {
  constexpr std::size_t kSegmentBytes = 4096;
  struct Between {
    SharedRegion region{"versions and trajectories",
                        ParameterVersions::bytes_for(1, kFloats) + TrajectoryQueues::bytes_for(1, 1, kSegmentBytes)};
    ParameterVersions versions{region, 1, kFloats};
    TrajectoryQueues queues{region, 1, 1, kSegmentBytes, ExchangeOrder::kArrival};
    std::vector<float> parameters = std::vector<float>(kFloats);
    Waiter waiter = waiter_for(2);
  };
  const auto between = std::make_shared<Between>();
  between->versions.publish(between->parameters);
  const Once learn = [between] {
    between->queues.release(between->queues.take(between->waiter));
    between->versions.publish(between->parameters);
  };
  const Once act = [between] {
    const std::uint64_t version = between->versions.hold_latest(0).number;
    between->queues.await_free(0, between->waiter);
    between->versions.release(0);
    between->queues.put(0, {version});
  };
  return together("schedule/trajectories", 2, [&](int member) { return member == 0 ? learn : act; });
}

}  // namespace

std::vector<SteadyLoop> meeting_loops() {
  std::vector<SteadyLoop> loops = {averaging(),
                                   averaging_tables(),
                                   merging(),
                                   pairing(),
                                   compressing("int8"),
                                   compressing("top-k:0.01"),
                                   running_freely(),
                                   stepping_shared("adam", OptimiserKind::kAdam),
                                   stepping_shared("rmsprop", OptimiserKind::kRmsProp)};
  for (const GossipTopology graph : kGossipTopologies) loops.push_back(gossiping(graph));
  return loops;
}

}  // namespace prl
