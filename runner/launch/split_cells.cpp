#include "runner/launch/split_cells.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "core/numerics/aligned_buffer.hpp"
#include "parallel/agree/all_reduce/compressed_gradients.hpp"
#include "parallel/agree/all_reduce/gradient_board.hpp"
#include "parallel/agree/all_reduce/mpi_gradient_board.hpp"
#include "parallel/agree/all_reduce/mpi_library_collective.hpp"
#include "parallel/agree/all_reduce/power_sgd_gradients.hpp"
#include "parallel/agree/all_reduce/replicated_gradients.hpp"
#include "parallel/agree/all_reduce/shared_gradients.hpp"
#include "parallel/agree/all_reduce/transport_gradients.hpp"
#include "parallel/agree/share_parameters.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/transport/mpi/mpi_error.hpp"
#include "parallel/transport/mpi/mpi_transport.hpp"
#include "parallel/transport/process_group.hpp"
#include "parallel/transport/shared_memory_transport.hpp"
#include "runner/process/interrupt.hpp"
#include "runner/trainers/joined_rounds.hpp"
#include "runner/trainers/split_rounds.hpp"
#include "runner/trainers/starting_parameters.hpp"

namespace prl {
namespace {

// What a process that splits gradients learns in, and how it agrees with the others.
struct SplitLink {
  LearnerStorage storage;
  std::unique_ptr<GradientAgreement> agreement;
};
// Called in each process, worker 0's for the first parameters, too.
using SplitLinkFactory = std::function<SplitLink(int member, std::function<void()> watch)>;

void learn_split_in_linked_processes(const CellParts& parts, const SplitLinkFactory& link_of,
                                     const LearnerMain& learner_main) {
  const RunConfiguration& c = parts.configuration;
  SharedRegion region("the flags that end a run", SharedRegion::bytes_for<EndWords>(1));
  EndWords& end = region.make<EndWords>();
  const auto make_rounds = [&](int member, std::function<void()> watch) {
    SplitLink link = link_of(member, std::move(watch));
    return std::make_unique<SplitRounds>(c, parts.layout,
                                         SplitMember{member, make_own_actor(parts, member), std::move(link.storage),
                                                     std::move(link.agreement), &end.stop, &end.left_rounds});
  };
  const auto serve = [&](int member) {
    try {
      const auto rounds = make_rounds(member, [&end] {
        if (end.given_up.load()) throw RunGivenUp{};
      });
      rounds->await_members();
      serve_rounds(c, *rounds, end.stop);
    } catch (const RunGivenUp&) {
      // Worker 0 says why.
    }
  };
  ProcessGroup processes(c.workers, serve, [&end] {
    end.given_up.store(true);
    end.stop.store(true);
  });
  const auto rounds = make_rounds(0, [&processes, &end] {
    processes.check_alive();
    pass_on_stop(end.stop);
  });
  rounds->await_members();
  learner_main(*rounds);
}

bool takes_one_barrier(const CellParts& parts) {
  const RunConfiguration& c = parts.configuration;
  if (c.all_reduce == AllReduce::kAuto) return one_barrier_pays(c.workers, parts.layout.parameter_count);
  return c.all_reduce == AllReduce::kOneBarrier;
}

int gradients_of_a_member(const CellParts& parts) { return takes_one_barrier(parts) ? ReplicatedGradients::kSlots : 1; }

// `waiting` is a watch or a Waiter, as for SharedGradients.
template <typename Waiting>
SplitLink link_on_board(const CellParts& parts, GradientBoard& board, int member, Waiting waiting) {
  SplitLink link;
  if (takes_one_barrier(parts)) {
    auto agreement = std::make_unique<ReplicatedGradients>(board, member, std::move(waiting));
    link.storage = agreement->storage();
    link.agreement = std::move(agreement);
  } else {
    link.storage.parameters = board.parameters();
    link.storage.gradients.push_back(board.gradient(member, 0));
    link.agreement = std::make_unique<SharedGradients>(board, member, std::move(waiting));
  }
  return link;
}

// Parameters and gradients lie on a board that all processes share.
void learn_split_on_a_board(const CellParts& parts, const LearnerMain& learner_main) {
  const RunConfiguration& c = parts.configuration;
  GradientBoard board(c.workers, gradients_of_a_member(parts), parts.layout.parameter_count);
  const auto link_of = [&](int member, std::function<void()> watch) {
    if (member == 0) start_parameters(c, parts.layout, board.parameters());
    return link_on_board(parts, board, member, std::move(watch));
  };
  learn_split_in_linked_processes(parts, link_of, learner_main);
}

// Parameters and gradient of a worker that shares no memory with the others.
struct OwnStorage {
  explicit OwnStorage(std::size_t count) : parameters(count), gradient(count) {}
  LearnerStorage spans() { return {parameters.span(), {gradient.span()}}; }
  AlignedBuffer<float> parameters;
  AlignedBuffer<float> gradient;
};

std::unique_ptr<GradientAgreement> make_encoded_agreement(const CellParts& parts, Transport& transport) {
  const RunConfiguration& c = parts.configuration;
  if (c.codec.kind == CodecKind::kPowerSgd) {
    return std::make_unique<PowerSgdGradients>(transport, parts.layout, c.codec.rank, c.seed);
  }
  const std::size_t count = parts.layout.parameter_count;
  return std::make_unique<CompressedGradients>(transport, count, make_codec(c.codec, count, c.seed, transport.rank()));
}

// Encoded gradients cross as messages, through rings in shared memory.
void learn_split_by_messages(const CellParts& parts, const LearnerMain& learner_main) {
  const RunConfiguration& c = parts.configuration;
  SharedMailboxes mailboxes(c.workers);
  OwnStorage storage(parts.layout.parameter_count);  // each process has its own after the fork
  std::optional<CoreShare> share;
  std::optional<SharedMemoryTransport> transport;
  const auto link_of = [&](int member, std::function<void()> watch) {
    share.emplace(member, c.workers);
    transport.emplace(mailboxes, member, std::move(watch));
    auto agreement = make_encoded_agreement(parts, *transport);
    if (member == 0) start_parameters(c, parts.layout, storage.parameters.span());
    share_parameters(*transport, storage.parameters.span());
    return SplitLink{storage.spans(), std::move(agreement)};
  };
  learn_split_in_linked_processes(parts, link_of, learner_main);
}

std::unique_ptr<GradientCollective> make_collective_of_ranks(AllReduce kind, MpiTransport& transport,
                                                             const NetworkLayout& layout) {
  if (kind != AllReduce::kLibrary) return make_collective(kind, transport, layout.parameter_count);
  return std::make_unique<MpiLibraryCollective>(transport, layout.parameter_count);
}

void learn_as_linked_rank(const CellParts& parts, MpiSession& session, SplitLink link,
                          const LearnerMain& learner_main) {
  const RunConfiguration& c = parts.configuration;
  SplitRounds rounds(c, parts.layout,
                     {session.rank(), make_own_actor(parts, session.rank()), std::move(link.storage),
                      std::move(link.agreement), &session.stop(), &session.left_rounds()});
  rounds.await_members();
  if (session.rank() == 0) {
    learner_main(rounds);
  } else {
    serve_rounds(c, rounds, session.stop());
  }
}

// Parameters and gradients lie on a board that all ranks share.
void learn_on_a_board_of_ranks(const CellParts& parts, MpiSession& session, const LearnerMain& learner_main) {
  GradientBoard board = make_board_of_ranks(session, parts.layout.parameter_count, gradients_of_a_member(parts));
  if (session.rank() == 0) start_parameters(parts.configuration, parts.layout, board.parameters());
  check_mpi(MPI_Barrier(session.communicator()), "start together");
  Waiter waiter = waiter_on_board(session);
  if (session.rank() == 0) waiter.watch = [&session] { pass_on_stop(session.stop()); };
  learn_as_linked_rank(parts, session, link_on_board(parts, board, session.rank(), std::move(waiter)), learner_main);
}

bool ranks_share_a_board(const RunConfiguration& c, const MpiSession& session) {
  if (c.all_reduce != AllReduce::kAuto) {
    return c.all_reduce == AllReduce::kSharedMemory || c.all_reduce == AllReduce::kOneBarrier;
  }
  return c.codec.kind == CodecKind::kNone && session.ranks_on_host() == session.size();
}

std::unique_ptr<GradientAgreement> make_agreement_of_ranks(const CellParts& parts, MpiTransport& transport) {
  if (parts.configuration.codec.kind != CodecKind::kNone) return make_encoded_agreement(parts, transport);
  return std::make_unique<TransportGradients>(
      transport, parts.layout.parameter_count, 1,
      make_collective_of_ranks(parts.configuration.all_reduce, transport, parts.layout));
}

}  // namespace

void learn_split_in_processes(const CellParts& parts, const LearnerMain& learner_main) {
  const auto learn =
      parts.configuration.codec.kind == CodecKind::kNone ? learn_split_on_a_board : learn_split_by_messages;
  learn(parts, learner_main);
}

void learn_split_as_rank(const CellParts& parts, MpiSession& session, const LearnerMain& learner_main) {
  const RunConfiguration& c = parts.configuration;
  if (ranks_share_a_board(c, session)) return learn_on_a_board_of_ranks(parts, session, learner_main);
  OwnStorage storage(parts.layout.parameter_count);
  MpiTransport transport(session);
  auto agreement = make_agreement_of_ranks(parts, transport);
  if (session.rank() == 0) start_parameters(c, parts.layout, storage.parameters.span());
  share_parameters(transport, storage.parameters.span());
  learn_as_linked_rank(parts, session, {storage.spans(), std::move(agreement)}, learner_main);
}

}  // namespace prl
