// Members that sum their gradients and step by the sum. Each reads the last result and writes a new gradient.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "benchmarks/micro/support/checked_learner.hpp"
#include "benchmarks/micro/support/own_storage.hpp"
#include "parallel/agree/all_reduce/mpi_gradient_board.hpp"
#include "parallel/agree/all_reduce/shared_gradients.hpp"
#include "parallel/agree/all_reduce/transport_gradients.hpp"
#include "parallel/agree/thread_update.hpp"
#include "parallel/transport/mpi/mpi_transport.hpp"

namespace prl {

inline LearnerStorage storage_on(GradientBoard& board, int member) {
  return {board.parameters(), {board.gradient(member, 0)}};
}

// A round of `updates` updates by the threads of one learner.
struct ThreadUpdateLoop {
  ThreadUpdateLoop(int members, Application application, std::size_t floats, int updates)
      : storage(members, floats),
        learner(storage.spans(), application, updates, 0),
        threads(learner, members, members) {}

  void once() { threads.run(); }

  OwnStorage storage;
  CheckedLearner learner;
  ThreadUpdate threads;
};

// One update of a member with a learner of its own. `arguments` are those of the Agreement's constructor.
template <typename Agreement>
struct MemberUpdateLoop {
  template <typename... Arguments>
  MemberUpdateLoop(const LearnerStorage& storage, Application application, int member, Arguments&&... arguments)
      : learner(storage, application, 1, member), agreement(std::forward<Arguments>(arguments)...) {}

  void once() {
    learner.compute_gradient(0, 0);
    agreement.update(learner);
  }

  CheckedLearner learner;
  Agreement agreement;
};

// One update of an MPI rank that shares memory with the others.
struct RankBoardLoop {
  RankBoardLoop(const MpiSession& session, Application application, std::size_t floats)
      : board(make_board_of_ranks(session, floats)),
        member(storage_on(board, session.rank()), application, session.rank(), board, session.rank(),
               waiter_on_board(session)) {}

  void once() { member.once(); }

  GradientBoard board;
  MemberUpdateLoop<SharedGradients> member;
};

using CollectiveFactory = std::function<std::unique_ptr<GradientCollective>(MpiTransport&, std::size_t floats)>;

inline CollectiveFactory by_messages(AllReduce kind) {
  return [kind](MpiTransport& transport, std::size_t floats) { return make_collective(kind, transport, floats); };
}

// One update of an MPI rank that sends messages.
struct RankUpdateLoop {
  RankUpdateLoop(MpiSession& session, Application application, std::size_t floats, const CollectiveFactory& collective)
      : storage(1, floats),
        transport(session),
        member(storage.spans(), application, session.rank(), transport, floats, 1, collective(transport, floats)) {}

  void once() { member.once(); }

  OwnStorage storage;
  MpiTransport transport;
  MemberUpdateLoop<TransportGradients> member;
};

}  // namespace prl
