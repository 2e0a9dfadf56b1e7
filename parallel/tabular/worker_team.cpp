#include "parallel/tabular/worker_team.hpp"

#include <stdexcept>
#include <string>

#include "core/stepping/step_cost.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/transport/shared_region.hpp"
#include "parallel/workers/worker_group.hpp"

namespace prl {
namespace {

void check_team(TeamPlace place, int workers) {
  if (workers < 1) throw std::invalid_argument(std::to_string(workers) + " workers: give at least one");
  if (place == TeamPlace::kSerial && workers > 1) {
    throw std::invalid_argument(std::to_string(workers) + " serial workers: give one, or threads or processes");
  }
}

void take_part(TeamBoard& board, TeamMember& member, const TeamWork& work) {
  request_precise_sleep();
  const CoreShare share(member.worker(), member.workers());
  member.meet_and_note(board.start_seconds);
  work(member);
  member.meet_and_note(board.finish_seconds);
}

}  // namespace

double run_team(TeamPlace place, int workers, const std::atomic<bool>& stop, const TeamWork& work) {
  check_team(place, workers);
  SharedRegion region("a team's barrier", SharedRegion::bytes_for<TeamBoard>(1));
  TeamBoard& board = region.make<TeamBoard>(workers);
  const auto leave_if_dismissed = [&board] {
    if (board.dismissed.load()) throw WorkerDismissed();
  };
  const auto serve = [&](int worker) {
    TeamMember member(board, worker, workers, waiter_for(workers, leave_if_dismissed), nullptr);
    take_part(board, member, work);
  };
  const auto dismiss = [&board] {
    board.stop.store(true);
    board.dismissed.store(true);
  };
  const bool forks = place == TeamPlace::kProcesses;
  WorkerGroup others(forks ? WorkerPlace::kProcesses : WorkerPlace::kThreads, workers, serve, dismiss);
  TeamMember member(board, 0, workers, waiter_for(workers, [&others] { others.check(); }), &stop);
  take_part(board, member, work);
  return board.finish_seconds - board.start_seconds;
}

}  // namespace prl
