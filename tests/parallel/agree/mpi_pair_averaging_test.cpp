// Ranks that average in pairs whenever they like: in turn they do what members in shared memory do, and where all meet
// at the same time nothing that one has learned is lost or counted twice, and no average is torn.
#include <algorithm>
#include <cmath>
#include <deque>
#include <vector>

#include "parallel/agree/gossip/mpi_pair_averaging.hpp"
#include "parallel/agree/gossip/pair_averaging.hpp"
#include "tests/support/mpi_check.hpp"

using namespace prl;
using namespace prl::test;

namespace {

constexpr std::uint64_t kSeed = 11;

// Halves of small whole numbers, so that nothing is rounded and the order of a sum does not matter.
void learn(std::span<double> parameters, int member, int turn) {
  for (std::size_t k = 0; k < parameters.size(); ++k) {
    parameters[k] += 0.5 * static_cast<double>((static_cast<std::size_t>(1 + member + turn) * (k + 1)) % 17);
  }
}

void in_turn_they_do_what_members_in_shared_memory_do(const MpiSession& session, MpiCheck& check,
                                                      GossipTopology topology) {
  constexpr std::size_t kCount = 257;
  const int members = session.size();
  const std::vector<double> start(kCount, 1.0);
  SharedRegion region("a test", GossipBoard<double>::bytes(members, kCount));
  GossipBoard<double> board(region, members, kCount);
  board.store(start);
  std::deque<PairAveraging<double>> expected;
  std::vector<std::vector<double>> parameters(static_cast<std::size_t>(members), start);
  for (int member = 0; member < members; ++member) {
    expected.emplace_back(board, topology, member, start, kSeed, Waiter{});
  }
  MpiPairAveraging<double> pairs(session, topology, start, kSeed);
  std::vector<double> own = start;
  const int turns = 5 * members;
  for (int turn = 0; turn < turns; ++turn) {
    const int member = turn % members;
    const bool alone = turn % 4 == 3;
    std::vector<double>& theirs = parameters[static_cast<std::size_t>(member)];
    PairAveraging<double>& agreement = expected[static_cast<std::size_t>(member)];
    learn(theirs, member, turn);
    const Meeting meeting = alone ? agreement.publish(theirs) : agreement.meet(theirs);
    if (session.rank() == member) {
      learn(own, member, turn);
      const long lag = (alone ? pairs.publish(own) : pairs.meet(own)).lag;
      check(own == theirs, "a member goes on from the mean of its copy and a neighbour's");
      check(lag == meeting.lag, "the lag is the others' averages since the last one");
    }
    pairs.leave();
  }
  CommunicationLedger& ledger = expected[static_cast<std::size_t>(session.rank())].ledger();
  check(pairs.ledger().of(Purpose::kWeights).bytes == ledger.of(Purpose::kWeights).bytes, "an average moves 2 S bytes");
  if (session.rank() == 0) {
    std::vector<double> average(kCount);
    pairs.average_copies(average);
    double sum = 0.0;
    for (int member = 0; member < members; ++member) sum += board.copy(member)[3];
    check(std::abs(average[3] - sum / members) < 1e-12, "the average of all copies can be looked at");
  }
  pairs.leave();
}

// Whether all parameters are of one mixture.
bool is_even(std::span<const double> values) {
  return std::all_of(values.begin(), values.end(), [&](double value) { return value == values[0]; });
}

void nothing_is_lost_where_all_meet(const MpiSession& session, MpiCheck& check, GossipTopology topology,
                                    std::size_t count, int meetings) {
  const std::vector<double> start(count, 0.0);
  MpiPairAveraging<double> pairs(session, topology, start, kSeed);
  std::vector<double> own = start;
  const double step = 0.001 * (session.rank() + 1);
  bool even = true;
  pairs.leave();
  for (int meeting = 0; meeting < meetings; ++meeting) {
    for (double& value : own) value += step;
    meeting % 3 == 2 ? pairs.publish(own) : pairs.meet(own);
    even = even && is_even(own);
  }
  check(even, "no average is torn");
  pairs.leave();
  if (session.rank() == 0) {
    std::vector<double> average(count);
    pairs.average_copies(average);
    const double learned = 0.001 * (session.size() + 1) / 2 * meetings;
    check(is_even(average) && std::abs(average[0] - learned) < 1e-9 * meetings, "nothing is lost or counted twice");
  }
  pairs.leave();
}

// A rank that is behind would answer the next members' calls with the copy of these.
void await_all(const MpiSession& session) { check_mpi(MPI_Barrier(session.communicator()), "begin together"); }

}  // namespace

int main() {
  MpiSession session(std::nullopt, RankThreads::kTogether);
  MpiCheck check(session);
  for (const GossipTopology topology : {GossipTopology::kRandomPairs, GossipTopology::kRing}) {
    in_turn_they_do_what_members_in_shared_memory_do(session, check, topology);
    await_all(session);
    nothing_is_lost_where_all_meet(session, check, topology, 257, 2000);
    await_all(session);
  }
  // Beyond what MPI sends eagerly.
  nothing_is_lost_where_all_meet(session, check, GossipTopology::kRandomPairs, 50'000, 200);
  return check.result();
}
