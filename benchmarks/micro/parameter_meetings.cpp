// Members that learn by themselves meet on their parameters, those of two separate 256x256 networks (135,000 floats):
//
//   meeting/METHOD/threads|mpi/members:2…4   a method of runner/config/sync_methods.cpp, such as the server
//   meeting/GRAPH/threads|mpi/members:4      a round of gossip: a mean with those that a graph connects; ring also with 2
//   meeting/pairs/threads/members:2…4        gossip without rounds: a mean with one that is not asked
//
// GRAPH: ring, hypercube, exponential, one-peer, random-pairs, random-peer. Threads send their messages through shared
// memory, as processes do. An iteration is a meeting of every member; without rounds it is one of member 0, while the
// others meet as well. `bytes` are those that member 0, who also serves, sends for it. The asynchronous server is
// parameter_server's subject.
#include <algorithm>
#include <atomic>
#include <latch>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "benchmarks/loops/meetings.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/mpi_harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "runner/config/sync_methods.hpp"

namespace prl {
namespace {

constexpr std::size_t kParameters = 135000;
constexpr int kPieces = 17;  // of a copy that pairs average: as many as the runner makes
constexpr benchmark::IterationCount kBatch = 32;

MeetingMethod factory_of(const SyncMethod& method, int members, GossipTopology graph) {
  RunConfiguration c;
  c.workers = members;
  c.seed = kGossipSeed;
  c.graph = graph;
  return [c, &method](Transport& transport, std::span<const float> initial) {
    return method.make(c, transport, initial);
  };
}

// Members take as much as they send; in rounds nobody goes on before another's parameters are there.
void count_meetings(benchmark::State& state, int members, MeetingLoop& loop, bool in_rounds) {
  set_rate(state, "meetings/s", static_cast<double>(state.iterations()));
  const double bytes = loop.sent_bytes() / static_cast<double>(state.iterations());
  state.counters["bytes"] = bytes;
  label_oversubscribed(state, members);
  require(state, {.crossing_bytes = bytes, .hand_overs = in_rounds ? 1.0 : 0.0, .cores = cores_at_work(members)});
}

// Every member is a thread, member 0 the one that is timed. Google Benchmark's own threads would share the iterations:
// of a meeting of four it would show a quarter of the time.
void meet_in_threads(benchmark::State& state, int members, bool in_rounds, const MeetingGroup& group) {
  std::latch ready(members);
  std::atomic<bool> ended{false};
  const auto take_part = [&](int member) {
    MeetingLoop loop(group, member, kParameters);
    ready.arrive_and_wait();
    if (member == 0) {
      while (state.KeepRunning()) loop.once();
      ended.store(true);
      count_meetings(state, members, loop, in_rounds);
    } else if (in_rounds) {
      for (benchmark::IterationCount i = 0; i < state.max_iterations; ++i) loop.once();
    } else {
      while (!ended.load()) loop.once();
    }
  };
  std::vector<std::jthread> others;
  for (int member = 1; member < members; ++member) others.emplace_back(take_part, member);
  take_part(0);
}

void meet_in_pairs(benchmark::State& state, int members) {
  meet_in_threads(state, members, false, group_of_pairs(members, kParameters, kPieces));
}

void meet_as_rank(benchmark::State& state, MpiSession& session, const MeetingMethod& method) {
  MeetingLoop loop(group_of_ranks(session, method), session.rank(), kParameters);
  measure_loop_of_ranks(state, session, kBatch, loop);
  count_meetings(state, session.size(), loop, true);
}

void register_meeting(const std::string& kind, int members, const MeetingMethod& method,
                      std::optional<MpiSession>& session) {
  const std::string name = "meeting/" + kind;
  const std::string count = "/members:" + std::to_string(members);
  register_local(name + "/threads" + count, [=](benchmark::State& state) {
    meet_in_threads(state, members, true, group_of_threads(members, method));
  });
  register_mpi(name + "/mpi" + count, members, 20 * kBatch,
               [=, &session](benchmark::State& state) { meet_as_rank(state, *session, method); });
}

// A method that takes --graph has a row for each graph.
void register_method(const SyncMethod& method, std::optional<MpiSession>& session) {
  const bool takes_graph = std::ranges::count(method.defining_options, "graph") > 0;
  for (const int members : {2, 4}) {
    for (const GossipTopology graph : kGossipTopologies) {
      if (graph != GossipTopology::kRing && (members == 2 || !takes_graph)) continue;
      const std::string name(takes_graph ? name_of(graph) : method.name);
      register_meeting(name, members, factory_of(method, members, graph), session);
    }
  }
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  std::optional<prl::MpiSession> session;
  if (prl::launched_by_mpi()) session.emplace();
  for (const prl::SyncMethod& method : prl::sync_methods()) prl::register_method(method, session);
  for (const int members : {2, 4}) {
    prl::register_local("meeting/pairs/threads/members:" + std::to_string(members),
                        [=](benchmark::State& state) { prl::meet_in_pairs(state, members); });
  }
  return prl::run_benchmarks_of_ranks(argc, argv);
}
