#include "runner/launch/parameter_cells.hpp"

#include <utility>

#include "core/stepping/step_cost.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/transport/mpi/mpi_transport.hpp"
#include "parallel/transport/shared_memory_transport.hpp"
#include "runner/process/interrupt.hpp"
#include "runner/trainers/free_learner_rounds.hpp"
#include "runner/trainers/joined_rounds.hpp"
#include "runner/trainers/parameter_rounds.hpp"

namespace prl {

void meet_beside_companions(const RunConfiguration& c, const NetworkLayout& layout, const ActorFactory& actors,
                            const LearnerMain& learner_main) {
  SharedMailboxes mailboxes(c.workers);
  SharedRegion region("the flags that end a run", SharedRegion::bytes_for<EndWords>(1));
  EndWords& end = region.make<EndWords>();
  const auto work = [&](int worker, std::function<void()> watch) {
    request_precise_sleep();
    slow_down_this_thread(worker == c.slow_worker ? c.slow_factor : 1.0);
    const CoreShare share(worker, c.workers);
    const EnvironmentRange own = environments_of(worker, c.workers, c.environments);
    SharedMemoryTransport transport(mailboxes, worker, std::move(watch));
    meet_as_member(c, layout, transport, actors(own.first, own.count), end.stop, learner_main);
  };
  const auto serve = [&](int worker) {
    try {
      work(worker, [&end] {
        if (end.given_up.load()) throw RunGivenUp{};
      });
    } catch (const RunGivenUp&) {
      // Worker 0 says why.
    }
  };
  Companions others(place_of_workers(c), c.workers, serve, [&end] {
    end.given_up.store(true);
    end.stop.store(true);
  });
  work(0, [&others, &end] {
    others.check();
    pass_on_stop(end.stop);
  });
}

void meet_as_member(const RunConfiguration& c, const NetworkLayout& layout, Transport& transport,
                    std::unique_ptr<Actor> actor, std::atomic<bool>& shared_stop, const LearnerMain& learner_main) {
  ParameterRounds rounds(c, layout, transport, std::move(actor), shared_stop);
  if (transport.rank() == 0) {
    learner_main(rounds);
  } else {
    serve_rounds(c, rounds, shared_stop);
  }
}

void synchronise_replicas(const CellParts& parts, const LearnerMain& learner_main) {
  require_threads(parts.configuration);
  meet_beside_companions(parts.configuration, parts.layout, parts.actors, learner_main);
}

void synchronise_replicas_as_rank(const CellParts& parts, MpiSession& session, const LearnerMain& learner_main) {
  MpiTransport transport(session);
  meet_as_member(parts.configuration, parts.layout, transport, make_own_actor(parts, session.rank()), session.stop(),
                 learner_main);
}

void learn_freely(const CellParts& parts, const LearnerMain& learner_main) {
  const RunConfiguration& c = parts.configuration;
  require_threads(c);
  FreeLearnerBoard board(c, parts.layout.parameter_count);
  const auto serve = [&](int worker) {
    request_precise_sleep();
    const CoreShare share(worker, c.workers);
    FreeLearnerMember member(c, parts.layout, board, worker, make_own_actor(parts, worker), waiter_for(c.workers));
    member.worker().serve(board.tickets(), waiter_for(c.workers));
  };
  Companions others(
      place_of_workers(c), c.workers, serve, [&board] { board.tickets().end(); },
      [&board](int worker) { return board.recover(worker); });
  const CoreShare share(0, c.workers);
  FreeLearnerRounds rounds(c, parts.layout, board, make_own_actor(parts, 0), others);
  learner_main(rounds);
}

}  // namespace prl
