// Ranks that send what they draw to a server of experience: it sees every transition in the batches' order, all stop
// after the same batch, and what crosses are the others' shares.
#include <atomic>
#include <vector>

#include "parallel/tabular/experience_rounds.hpp"
#include "parallel/tabular/rank_member.hpp"
#include "parallel/transport/mpi/mpi_transport.hpp"
#include "tests/support/mpi_check.hpp"

using namespace prl;
using namespace prl::test;

namespace {

constexpr std::uint64_t kBatches = 20;
constexpr std::uint64_t kEnoughBatches = 12;

TabularTransition draw(std::uint64_t index) {
  const auto state = static_cast<std::int32_t>(index);
  return {state, state % 3, state + 1, 0, 0.5 * static_cast<double>(index)};
}

void the_server_sees_all_in_order(MpiSession& session, MpiCheck& check, int batch) {
  const int ranks = session.size();
  const std::atomic<bool> stop{false};
  MpiTransport transport(session);
  SharedRegion region("test", SweepBins::bytes(ranks, batch));
  SweepBins bins(region, ranks, batch);
  std::vector<TabularTransition> seen;
  ExperienceCount count;
  run_ranks(transport, stop, [&](RankMember& member) {
    run_experience_rounds(
        member, {batch, kBatches}, bins, draw,
        [&seen](const TabularTransition& transition) { seen.push_back(transition); }, count,
        [](std::uint64_t batches) { return batches == kEnoughBatches; });
  });

  const int rank = session.rank();
  const int share = (rank + 1) * batch / ranks - rank * batch / ranks;
  const std::uint64_t sent = rank == 0 ? 0 : kEnoughBatches * static_cast<std::uint64_t>(share);
  check(transport.ledger().of(Purpose::kTrajectories).bytes == sent * sizeof(TabularTransition),
        "a rank sends its shares, of the same batches as all, and the server nothing");
  std::vector<TabularTransition> all;
  for (std::uint64_t i = 0; rank == 0 && i < kEnoughBatches * static_cast<std::uint64_t>(batch); ++i) {
    all.push_back(draw(i));
  }
  check(seen == all, "the server alone updates, in the batches' order");
  const int of_others = rank == 0 ? batch - batch / ranks : 0;
  check(count.received == kEnoughBatches * static_cast<std::uint64_t>(of_others), "others' transitions are counted");
}

}  // namespace

int main() {
  MpiSession session;
  MpiCheck check(session);
  for (const int batch : {1, 3, 250, 20'000}) the_server_sees_all_in_order(session, check, batch);
  return check.result();
}
