// Agreeing on an update, with the parameters of two separate 256x256 networks (135,000 floats) and two members:
//
//   agreement/update/KIND/members:2          sum of the gradients, Adam's step, everybody has the new parameters
//   agreement/all_reduce/KIND/members:2…4    the same without the optimiser: everybody has the sum
//   agreement/all_reduce/KIND/floats:N/members:2    the same for two 64x64 networks, and for the Nature CNN
//   agreement/write_and_read/mpi[/floats:N]/members:2    only the writing and reading, which all other rows include
//
// KIND: threads of one learner, forked processes on shared memory, MPI ranks by the suite's messages, or on shared memory as
// well. For all_reduce also MPI ranks on a ring or by recursive halving and doubling, the MPI library's reduce-scatter and
// all-gather in their place, and its MPI_Allreduce, the bound that it sets. In each iteration every member reads
// the last result and writes a new gradient. Computing one is ppo_update's subject. A row fails if a result was wrong.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "benchmarks/loops/gradient_updates.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/mpi_harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "parallel/agree/all_reduce/mpi_library_collective.hpp"
#include "parallel/transport/mpi/mpi_error.hpp"
#include "parallel/transport/process_group.hpp"

namespace prl {
namespace {

using benchmark::IterationCount;

constexpr std::size_t kParameters = 135000;
constexpr std::size_t kSmallParameters = 9000;
constexpr std::size_t kCnnParameters = 1690000;
constexpr int kMembers = 2;

void count_updates(benchmark::State& state, int members = kMembers) {
  set_rate(state, "updates/s", static_cast<double>(state.iterations()));
  label_oversubscribed(state, members);
}

// Every row makes one update before its timed ones, or one round of them.
void check_sums(benchmark::State& state, CheckedLearner& learner, int members = kMembers) {
  const long updates = learner.updates_due() + state.iterations();
  if (!learner.saw_every_sum(updates, members)) state.SkipWithError("a member has read a wrong sum of the gradients");
}

// In shared memory the cores divide the vectors: all gradients are read and their sum is written; Adam's step has the
// parameters and two averages in its place. Nobody sums before the last gradient is there, nor goes on before the last
// part of the parameters is. Each member also reads all parameters and writes its whole gradient.
void require_sum(benchmark::State& state, Application application, std::size_t floats, int members = kMembers) {
  const auto vector_bytes = static_cast<double>(sizeof(float) * floats);
  const int cores = cores_at_work(members);
  const double kept = application == Application::kAdam ? 3.0 : 0.0;
  const double read_bytes = (members + kept) * vector_bytes / cores;
  const double written_bytes = std::max(1.0, kept) * vector_bytes / cores;
  const double own_bytes = members * vector_bytes / cores;
  require(state, {.read_bytes = read_bytes + own_bytes,
                  .written_bytes = written_bytes + own_bytes,
                  .span_bytes = read_bytes + (kept > 0.0 ? 0.0 : written_bytes),
                  .hand_overs = 2.0,
                  .cores = cores});
}

// By messages 2 S (P - 1) bytes cross between P members that each have S, whatever the topology; receiving is divided
// among the cores.
void require_all_reduce(benchmark::State& state, std::size_t floats, int members) {
  const auto vector_bytes = static_cast<double>(sizeof(float) * floats);
  const int cores = cores_at_work(members);
  require(state, {.crossing_bytes = 2.0 * vector_bytes * (members - 1) / cores, .hand_overs = 2.0, .cores = cores});
}

void with_threads(benchmark::State& state, Application application, std::size_t floats) {
  // As many updates a round as PPO's, because the threads are woken once a round. The CNN's take longer, so fewer do.
  const int updates = floats > kParameters ? 10 : 320;
  ThreadUpdateLoop loop(kMembers, application, floats, updates);
  loop.once();  // Each row first touches its memory untimed, which takes as long as several updates.
  while (state.KeepRunningBatch(updates)) loop.once();
  check_sums(state, loop.learner);
  count_updates(state);
  require_sum(state, application, floats);
}

void with_processes(benchmark::State& state, Application application, std::size_t floats) {
  GradientBoard board(kMembers, 1, floats);
  ProcessGroup processes(
      kMembers,
      [&](int member) {
        MemberUpdateLoop<SharedGradients> loop(storage_on(board, member), application, member, board, member);
        for (IterationCount i = 0; i < state.max_iterations + 1; ++i) loop.once();
      },
      [] {});
  const auto check_alive = [&processes] { processes.check_alive(); };
  MemberUpdateLoop<SharedGradients> loop(storage_on(board, 0), application, 0, board, 0, check_alive);
  loop.once();
  while (state.KeepRunning()) loop.once();
  check_sums(state, loop.learner);
  count_updates(state);
  require_sum(state, application, floats);
}

template <typename Agreement>
void time_ranks(benchmark::State& state, MemberUpdateLoop<Agreement>& loop, IterationCount batch,
                const MpiSession& session) {
  loop.once();
  measure_loop_of_ranks(state, session, batch, loop);
  check_sums(state, loop.learner, session.size());
  count_updates(state, session.size());
}

void with_ranks_on_a_board(benchmark::State& state, Application application, std::size_t floats, IterationCount batch,
                           MpiSession& session) {
  RankBoardLoop loop(session, application, floats);
  time_ranks(state, loop.member, batch, session);
  require_sum(state, application, floats, session.size());
}

std::unique_ptr<GradientCollective> by_the_library(MpiTransport& transport, std::size_t floats) {
  return std::make_unique<MpiLibraryCollective>(transport, floats);
}

void with_ranks(benchmark::State& state, Application application, std::size_t floats,
                const CollectiveFactory& collective, IterationCount batch, MpiSession& session) {
  RankUpdateLoop loop(session, application, floats, collective);
  time_ranks(state, loop.member, batch, session);
  require_all_reduce(state, floats, session.size());
}

struct LibraryAllReduce {
  void update(Learner& learner) const {
    const std::span<float> sum = learner.parameters();
    check_mpi(MPI_Allreduce(learner.gradient(0).data(), sum.data(), static_cast<int>(sum.size()), MPI_FLOAT, MPI_SUM,
                            communicator),
              "sum the gradients");
  }
  MPI_Comm communicator;
};

void with_mpi_library(benchmark::State& state, std::size_t floats, IterationCount batch, const MpiSession& session) {
  OwnStorage storage(1, floats);
  const LibraryAllReduce library{session.communicator()};
  MemberUpdateLoop<LibraryAllReduce> loop(storage.spans(), Application::kCopy, session.rank(), library);
  time_ranks(state, loop, batch, session);
  require_all_reduce(state, floats, session.size());
}

void write_and_read(benchmark::State& state, std::size_t floats, IterationCount batch, const MpiSession& session) {
  OwnStorage storage(1, floats);
  CheckedLearner learner(storage.spans(), Application::kCopy, 1, 0);
  std::ranges::fill(learner.parameters(), 1.0F);  // pages that were never written would all be one page of zeros
  measure_ranks(state, session, batch, [&](IterationCount count) {
    for (IterationCount i = 0; i < count; ++i) learner.compute_gradient(0, 0);
  });
  if (learner.gradient(0).back() != CheckedLearner::gradient_value(state.iterations() - 1, 0)) {
    state.SkipWithError("the gradient was not written");
  }
  count_updates(state, session.size());
}

constexpr IterationCount kBatch = 32;

std::string with_count(const std::string& name, std::size_t floats, int members) {
  const std::string size = floats == kParameters ? "" : "/floats:" + std::to_string(floats);
  return name + size + "/members:" + std::to_string(members);
}

void register_agreement(const std::string& name, Application application, std::size_t floats,
                        std::optional<MpiSession>& session) {
  register_local(with_count(name + "/processes", floats, kMembers),
                 [=](benchmark::State& state) { with_processes(state, application, floats); });
  register_local(with_count(name + "/threads", floats, kMembers),
                 [=](benchmark::State& state) { with_threads(state, application, floats); });
  register_mpi(with_count(name + "/mpi", floats, kMembers), kMembers, 20 * kBatch,
               [=, &session](benchmark::State& state) {
                 with_ranks(state, application, floats, by_messages(AllReduce::kDirect), kBatch, *session);
               });
  register_mpi(
      with_count(name + "/mpi_shared_memory", floats, kMembers), kMembers, 20 * kBatch,
      [=, &session](benchmark::State& state) { with_ranks_on_a_board(state, application, floats, kBatch, *session); });
}

void register_collectives(std::size_t floats, std::optional<MpiSession>& session) {
  const std::string name = "agreement/all_reduce/";
  const std::pair<const char*, CollectiveFactory> collectives[] = {
      {"mpi", by_messages(AllReduce::kDirect)},
      {"mpi_ring", by_messages(AllReduce::kRing)},
      {"mpi_halving_doubling", by_messages(AllReduce::kHalvingDoubling)},
      {"mpi_library_halves", by_the_library}};
  for (const int members : {kMembers, 2 * kMembers}) {
    if (members > kMembers && floats != kParameters) continue;
    for (const auto& [kind, collective] : collectives) {
      if (members == kMembers && std::string_view(kind) == "mpi") continue;  // is there already
      register_mpi(with_count(name + kind, floats, members), members, 20 * kBatch,
                   [collective = collective, floats, &session](benchmark::State& state) {
                     with_ranks(state, Application::kCopy, floats, collective, kBatch, *session);
                   });
    }
    register_mpi(with_count(name + "mpi_library", floats, members), members, 20 * kBatch,
                 [floats, &session](benchmark::State& state) { with_mpi_library(state, floats, kBatch, *session); });
  }
  register_mpi(with_count("agreement/write_and_read/mpi", floats, kMembers), kMembers, 20 * kBatch,
               [floats, &session](benchmark::State& state) { write_and_read(state, floats, kBatch, *session); });
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  std::optional<prl::MpiSession> session;
  if (prl::launched_by_mpi()) session.emplace();
  prl::register_agreement("agreement/update", prl::Application::kAdam, prl::kParameters, session);
  for (const std::size_t floats : {prl::kParameters, prl::kSmallParameters, prl::kCnnParameters}) {
    prl::register_agreement("agreement/all_reduce", prl::Application::kCopy, floats, session);
    prl::register_collectives(floats, session);
  }
  return prl::run_benchmarks_of_ranks(argc, argv);
}
