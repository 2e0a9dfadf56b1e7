#include "parallel/tabular/free_team.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/stepping/step_cost.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/transport/shared_region.hpp"
#include "parallel/workers/worker_group.hpp"

namespace prl {
namespace {

// What processes share that may be replaced. Nobody is counted, as at a barrier: each says for itself how far it has
// come, and its successor may say it again.
class ReplaceableTeam {
 public:
  explicit ReplaceableTeam(int workers)
      : workers_(workers),
        region_("a free team's places", SharedRegion::bytes_for<TeamBoard>(1) + SharedRegion::bytes_for<Start>(1) +
                                            SharedRegion::bytes_for<Place>(static_cast<std::size_t>(workers))),
        board_(region_.make<TeamBoard>(workers)),
        start_(region_.make<Start>()),
        places_(region_.carve<Place>(static_cast<std::size_t>(workers))) {}

  // A member's whole part; worker 0 also starts the others.
  void take_part(int worker, const Waiter& waiter, const std::atomic<bool>* outer_stop, const TeamWork& work) {
    request_precise_sleep();
    const CoreShare share(worker, workers_);
    Place& own = places_[static_cast<std::size_t>(worker)];
    const bool stands_in = own.starts.fetch_add(1) > 0;
    own.ready.store(true);
    start_.changed.ring();
    if (worker == 0) {
      await_all(waiter, [](const Place& place) { return place.ready.load(); });
      board_.start_seconds = monotonic_seconds();
      let_go();
    }
    start_.changed.wait([this] { return start_.given.load(); }, waiter);
    TeamMember member(board_, worker, workers_, waiter, outer_stop, stands_in);
    work(member);
    if (own.finish_seconds.load() == 0.0) own.finish_seconds.store(monotonic_seconds());
    start_.changed.ring();
  }

  // By worker 0, after its own part.
  double await_end(const Waiter& waiter) {
    await_all(waiter, [](const Place& place) { return place.finish_seconds.load() > 0.0; });
    double finish_seconds = 0.0;
    for (const Place& place : places_) finish_seconds = std::max(finish_seconds, place.finish_seconds.load());
    return finish_seconds - board_.start_seconds;
  }

  void tell_to_stop() {
    board_.stop.store(true);
    let_go();
  }

 private:
  struct Start {
    std::atomic<bool> given{false};
    Doorbell changed;  // rung for everything that anybody waits for
  };
  struct alignas(kCacheLineBytes) Place {
    std::atomic<std::uint32_t> starts{0};
    std::atomic<bool> ready{false};
    std::atomic<double> finish_seconds{0.0};
  };

  void let_go() {
    start_.given.store(true);
    start_.changed.ring();
  }

  template <typename Condition>
  void await_all(const Waiter& waiter, const Condition& condition) {
    start_.changed.wait([&] { return std::all_of(places_.begin(), places_.end(), condition); }, waiter);
  }

  int workers_;
  SharedRegion region_;
  TeamBoard& board_;
  Start& start_;
  std::span<Place> places_;
};

// Whether a member has done steps since it was last asked for.
ForkServer::Recover progress_by(std::span<const StepCount> counts) {
  return [counts, seen = std::vector<std::uint64_t>(counts.size(), 0)](int member) mutable {
    const auto place = static_cast<std::size_t>(member);
    const std::uint64_t steps = counts[place].steps.load();
    return std::exchange(seen[place], steps) != steps;
  };
}

}  // namespace

FreeTeamRun run_free_team(TeamPlace place, int workers, const std::atomic<bool>& stop,
                          std::span<const StepCount> counts, const TeamWork& work) {
  if (place != TeamPlace::kProcesses) return {run_team(place, workers, stop, work), std::nullopt};
  ReplaceableTeam team(workers);
  WorkerGroup others(
      WorkerPlace::kProcesses, workers, [&](int worker) { team.take_part(worker, waiter_for(workers), nullptr, work); },
      [&team] { team.tell_to_stop(); }, progress_by(counts));
  const Waiter waiter = waiter_for(workers, [&others] { others.check(); });
  team.take_part(0, waiter, &stop, work);
  const double seconds = team.await_end(waiter);
  return {seconds, others.faults()};
}

}  // namespace prl
