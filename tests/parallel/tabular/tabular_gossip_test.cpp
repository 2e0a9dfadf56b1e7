// Tables that gossip: by plain rounds of one thread, with the graph's own weights.
#include <algorithm>
#include <atomic>
#include <cstdint>
#include <span>
#include <vector>

#include "algorithms/tabular/server_learners.hpp"
#include "algorithms/tabular/transition_source.hpp"
#include "envs/tabular/registry.hpp"
#include "parallel/agree/gossip/parameter_gossip.hpp"
#include "parallel/tabular/server_rounds.hpp"
#include "parallel/tabular/worker_team.hpp"
#include "parallel/transport/shared_memory_transport.hpp"
#include "tests/support/catch2.hpp"
#include "tests/support/own_tables.hpp"

using namespace prl;
using prl::test::OwnTables;

namespace {

using Values = std::vector<double>;
using Model = ModelSource<TransitionTable>;

constexpr std::uint64_t kSeed = 5;
const std::atomic<bool> kGoOn{false};

}  // namespace

TEST_CASE("tables that gossip are mixed by the graph's matrix in every round, and each bootstraps from its own") {
  const TransitionTable table = transition_table("RandomMdp-S16-A4");
  const std::size_t pairs = table.pairs();
  const BootstrapSetting bootstrap{table.actions(), 0.9, 1};
  const StepSize step_size = StepSize::power(0.7);
  const Model source(table, kSeed);
  constexpr int kWorkers = 5;
  const ServerPlan plan{.rounds = 100, .local_updates = 7, .rounds_between_looks = 10};
  const auto learner = [&](OwnTables& tables) {
    return LocalLearner<Model>(source, bootstrap, step_size, tables.theta, tables.own, tables.visits);
  };
  for (const GossipTopology topology :
       {GossipTopology::kRing, GossipTopology::kHypercube, GossipTopology::kRandomPairs}) {
    INFO(prl::name_of(topology));
    std::vector<OwnTables> expected(kWorkers, OwnTables(pairs));
    GossipGraph graph(topology, kWorkers, kSeed);
    std::uint64_t index = 0;
    for (std::uint64_t round = 0; round < plan.rounds; ++round) {
      for (OwnTables& tables : expected) {
        for (std::uint64_t i = 0; i < plan.local_updates; ++i) learner(tables)(index++);
      }
      graph.begin_round(round);
      for (int worker = 0; worker < kWorkers; ++worker) {
        Values& theta = expected[static_cast<std::size_t>(worker)].theta;
        std::fill(theta.begin(), theta.end(), 0.0);
        for (const GossipShare& share : graph.row(worker)) {
          const Values& own = expected[static_cast<std::size_t>(share.member)].own;
          for (std::size_t pair = 0; pair < pairs; ++pair) theta[pair] += share.weight * own[pair];
        }
      }
      for (OwnTables& tables : expected) tables.own = tables.theta;
    }
    for (const TeamPlace place : {TeamPlace::kThreads, TeamPlace::kProcesses}) {
      SharedRegion region("test", kWorkers * SharedRegion::bytes_for<double>(pairs));
      std::vector<std::span<double>> learned;
      for (int worker = 0; worker < kWorkers; ++worker) learned.push_back(region.carve<double>(pairs));
      SharedMailboxes mailboxes(kWorkers);
      run_team(place, kWorkers, kGoOn, [&](TeamMember& member) {
        OwnTables tables(pairs);
        SharedMemoryTransport transport(mailboxes, member.worker(), member.waiter().watch);
        const auto gossip = make_gossip<double>(transport, topology, kSeed, pairs);
        run_server_rounds(member, plan, *gossip, learner(tables), tables.own, tables.theta,
                          [](std::uint64_t) { return false; });
        std::copy(tables.own.begin(), tables.own.end(), learned[static_cast<std::size_t>(member.worker())].begin());
      });
      for (std::size_t worker = 0; worker < kWorkers; ++worker) {
        CHECK(Values(learned[worker].begin(), learned[worker].end()) == expected[worker].own);
      }
    }
  }
}
