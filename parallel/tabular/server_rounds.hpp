// Workers of a table that learn on their own and meet in lock-step:
//
//   each round: worker w of W does the updates (k W + w) L, .. (k W + w) L + L - 1 of round k on its own table, then
//   all meet (parallel/agree/parameter_sync.hpp), and each begins the next round from what it has after that: a
//   server's table, or its own mixed with its neighbours'
//
// The same bits again for the same number of workers, in threads, processes and ranks.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

#include "parallel/agree/parameter_sync.hpp"

namespace prl {

struct ServerPlan {
  std::uint64_t rounds = 1;
  std::uint64_t local_updates = 1;  // L
  std::uint64_t rounds_between_looks = 1;
  std::uint64_t rounds_before = 0;  // of them, that were done before
  std::uint64_t updates_between_stop_checks = 1000;
};

// `update(index)` changes `own` by the transition of that index; it reads `theta`, the table of the last meeting,
// which this function sets. `look(rounds)` runs on every worker after the same rounds, because what is looked at may
// lie with all of them, and returns whether this one has seen enough. Returns the rounds done, the same on every
// worker. Member: TeamMember, or RankMember (rank_member.hpp).
template <typename Member, typename Update, typename Look>
std::uint64_t run_server_rounds(Member& member, const ServerPlan& plan, ParameterSync<double>& agreement,
                                const Update& update, std::span<double> own, std::span<double> theta,
                                const Look& look) {
  const auto workers = static_cast<std::uint64_t>(member.workers());
  const auto worker = static_cast<std::uint64_t>(member.worker());
  // However seldom a look is, a request to stop is heard soon.
  const std::uint64_t rounds_between_words = (plan.updates_between_stop_checks - 1) / plan.local_updates + 1;
  for (std::uint64_t round = plan.rounds_before; round < plan.rounds; ++round) {
    const std::uint64_t first = (round * workers + worker) * plan.local_updates;
    for (std::uint64_t i = 0; i < plan.local_updates; ++i) update(first + i);
    agreement.meet(own);
    std::copy(own.begin(), own.end(), theta.begin());
    const std::uint64_t done = round + 1;
    const bool looks = done % plan.rounds_between_looks == 0;
    if (looks && look(done)) member.request_stop();
    if ((looks || done % rounds_between_words == 0) && !member.meet_and_go_on()) return done;
  }
  return plan.rounds;
}

}  // namespace prl
