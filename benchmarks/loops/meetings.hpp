// Members that learn by themselves synchronise their parameters: at a server, or by gossip.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "benchmarks/micro/support/sample_parameters.hpp"
#include "parallel/agree/gossip/pair_averaging.hpp"
#include "parallel/agree/gossip/parameter_gossip.hpp"
#include "parallel/agree/server/merging_server.hpp"
#include "parallel/agree/server/mpi_parameter_server.hpp"
#include "parallel/agree/server/mpi_server_member.hpp"
#include "parallel/agree/server/server_average.hpp"
#include "parallel/transport/mpi/mpi_transport.hpp"
#include "parallel/transport/shared_memory_transport.hpp"

namespace prl {

using MeetingSide = std::unique_ptr<ParameterSync<float>>;
// Makes a member's side of a method that works over any transport.
using MeetingMethod = std::function<MeetingSide(Transport&, std::span<const float> initial)>;
// Makes a member's side, and owns what all members share.
using MeetingGroup = std::function<MeetingSide(int member, std::span<const float> initial)>;

inline constexpr std::uint64_t kGossipSeed = 1;

inline MeetingSide at_a_server(Transport& transport, std::span<const float> initial) {
  return std::make_unique<ServerAverage<float>>(transport, initial);
}

inline MeetingMethod gossip_over(GossipTopology graph) {
  return [graph](Transport& transport, std::span<const float> initial) {
    return make_gossip<float>(transport, graph, kGossipSeed, initial.size());
  };
}

// Threads that send their messages through shared memory.
inline MeetingGroup group_of_threads(int members, const MeetingMethod& method) {
  struct Links {
    explicit Links(int count) : mailboxes(count) {
      for (int member = 0; member < count; ++member) transports.emplace_back(mailboxes, member);
    }
    SharedMailboxes mailboxes;
    std::deque<SharedMemoryTransport> transports;
  };
  const auto links = std::make_shared<Links>(members);
  return [links, method](int member, std::span<const float> initial) {
    return method(links->transports[member], initial);
  };
}

inline MeetingGroup group_of_ranks(MpiSession& session, const MeetingMethod& method) {
  const auto transport = std::make_shared<MpiTransport>(session);
  return [transport, method](int /*member*/, std::span<const float> initial) { return method(*transport, initial); };
}

// A board in a region of shared memory of its own. `sizes` are the arguments of Board::bytes().
template <typename Board>
struct OwnedBoard {
  template <typename... Sizes>
  explicit OwnedBoard(Sizes... sizes) : region("members", Board::bytes(sizes...)), board(region, sizes...) {}

  SharedRegion region;
  Board board;
};

// Gossip without rounds: a member averages with one that is not asked.
inline MeetingGroup group_of_pairs(int members, std::size_t floats, int pieces) {
  const auto copies = std::make_shared<OwnedBoard<GossipBoard<float>>>(members, floats, pieces);
  return [copies, members](int member, std::span<const float> initial) {
    return std::make_unique<PairAveraging<float>>(copies->board, GossipTopology::kRandomPairs, member, initial,
                                                  kGossipSeed, waiter_for(members));
  };
}

// The asynchronous server in shared memory.
inline MeetingGroup group_of_mergers(int members, std::size_t floats, int pieces) {
  const auto server = std::make_shared<OwnedBoard<ServedParameters<float>>>(floats, pieces);
  return [server, members](int /*member*/, std::span<const float> /*initial*/) {
    return std::make_unique<MergingMember<float>>(server->board, MergeSetting{0.5, true}, waiter_for(members));
  };
}

// One meeting of one member.
class MeetingLoop {
 public:
  MeetingLoop(MeetingGroup group, int member, std::size_t floats)
      : group_(std::move(group)), own_(sample_parameters(floats, member)), side_(group_(member, own_.span())) {}

  void once() { side_->meet(own_.span()); }

  double sent_bytes() { return static_cast<double>(side_->ledger().of(Purpose::kWeights).bytes); }

 private:
  MeetingGroup group_;
  AlignedBuffer<float> own_;
  MeetingSide side_;
};

// The asynchronous server over MPI: rank 1 merges the parameters of rank 0, and sends its own back.
class RankMergeLoop {
 public:
  RankMergeLoop(const MpiSession& session, std::size_t floats)
      : session_(session), own_(sample_parameters(floats, session.rank())) {
    const MpiServerRanks ranks{1, 1, floats};
    if (session.rank() == 0) {
      member_.emplace(session, ranks, true);
    } else {
      server_.emplace(session, ranks, own_.span(), 0.5);
    }
  }

  void once() {
    if (member_) member_->meet(own_.span());
    if (server_) session_.waiting().until([&server = *server_] { return server.poll(); });
  }

 private:
  const MpiSession& session_;
  AlignedBuffer<float> own_;
  std::optional<MpiServerMember<float>> member_;
  std::optional<MpiParameterServer<float>> server_;
};

}  // namespace prl
