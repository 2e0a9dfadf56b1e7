// The asynchronous parameter server in shared memory, with the parameters of two separate 256x256 networks (135,000
// floats), by one worker alone or by two at the same time:
//
//   server/merge/threads:1|2      a worker's parameters merged with the server's, and the server's received back
//   server/copy/threads:1|2       the same bytes copied: each thread's own to memory that is its own as well, and back
//   server/handed_copy/threads:2  the same bytes copied, to and from memory that the other thread has written last
//   server/exchange/threads:2     the same bytes by messages, between two members of the shared-memory transport
//
// The last three are what the bytes of a merge cost without it: the bounds that memory sets, for one worker alone and,
// since the server's parameters go from core to core, for two; and the suite's messages. With a rank that serves:
//
//   server/merge/mpi/ranks:2      a worker's parameters merged by the other rank, and the server's received back
//   server/messages/mpi/ranks:2   the same bytes by messages: as many floats there, and the same ones back
//   server/exchange/mpi/ranks:2   the same bytes by messages that cross each other, of floats that nobody writes
//
// What goes back by messages has come from the other rank, as in a merge: bytes that the other core has written last take
// about twice as long as those that nobody has touched.
#include <algorithm>
#include <array>
#include <optional>

#include "benchmarks/loops/meetings.hpp"
#include "benchmarks/loops/messages.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/mpi_harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "parallel/transport/mpi/mpi_transport.hpp"
#include "parallel/transport/shared_barrier.hpp"
#include "parallel/transport/shared_memory_transport.hpp"

namespace prl {
namespace {

constexpr std::size_t kParameters = 135000;
constexpr int kPieces = 17;  // as many as the runner makes of them
constexpr int kMostThreads = 2;

constexpr double kVectorBytes = sizeof(float) * kParameters;

// Both vectors are read; a merge leaves the result in both, copies go there and back.
void require_both_vectors(benchmark::State& state) {
  require(state,
          {.read_bytes = 2.0 * kVectorBytes, .written_bytes = 2.0 * kVectorBytes, .span_bytes = 2.0 * kVectorBytes});
}

// Between ranks: what one of them receives, and what it then waits for.
void require_messages(benchmark::State& state, double vectors, double hand_overs) {
  require(state, {.crossing_bytes = vectors * kVectorBytes, .hand_overs = hand_overs, .cores = cores_at_work(2)});
}

void count_merges(benchmark::State& state) {
  set_rate(state, "merges/s", static_cast<double>(state.iterations()));
  label_oversubscribed(state, state.threads());
}

void merge(benchmark::State& state) {
  // By the number of threads, which must all find the same server.
  static const std::array<MeetingGroup, kMostThreads> groups = {group_of_mergers(1, kParameters, kPieces),
                                                                group_of_mergers(2, kParameters, kPieces)};
  MeetingLoop loop(groups.at(state.threads() - 1), state.thread_index(), kParameters);
  while (state.KeepRunning()) loop.once();
  count_merges(state);
  require_both_vectors(state);
}

void copy(benchmark::State& state) {
  AlignedBuffer<float> own = sample_parameters(kParameters, state.thread_index());
  AlignedBuffer<float> there(kParameters);
  while (state.KeepRunning()) {
    std::copy_n(own.data(), own.size(), there.data());
    benchmark::ClobberMemory();
    std::copy_n(there.data(), there.size(), own.data());
    benchmark::ClobberMemory();
  }
  count_merges(state);
  require_both_vectors(state);
}

// Two places that the threads swap after every copy.
void handed_copy(benchmark::State& state) {
  static std::array<AlignedBuffer<float>, 2> places = {AlignedBuffer<float>(kParameters),
                                                       AlignedBuffer<float>(kParameters)};
  static SharedBarrier swapped(kMostThreads);
  AlignedBuffer<float> own = sample_parameters(kParameters, state.thread_index());
  std::size_t place = static_cast<std::size_t>(state.thread_index());
  const Waiter waiter = waiter_for(kMostThreads);
  while (state.KeepRunning()) {
    float* const there = places[place].data();
    std::copy_n(there, own.size(), own.data());
    benchmark::ClobberMemory();
    std::copy_n(own.data(), own.size(), there);
    benchmark::ClobberMemory();
    place = 1 - place;
    swapped.arrive_and_wait(waiter);
  }
  count_merges(state);
  require_both_vectors(state);
}

void exchange(benchmark::State& state) {
  static SharedMailboxes mailboxes(kMostThreads);
  SharedMemoryTransport transport(mailboxes, state.thread_index());
  ExchangeLoop loop(transport, kParameters);
  while (state.KeepRunning()) loop.once();
  count_merges(state);
  require(state, {.read_bytes = kVectorBytes, .written_bytes = kVectorBytes, .span_bytes = 2.0 * kVectorBytes});
}

constexpr benchmark::IterationCount kBatch = 200;

void merge_by_ranks(benchmark::State& state, const MpiSession& session) {
  RankMergeLoop loop(session, kParameters);
  measure_loop_of_ranks(state, session, kBatch, loop);
  count_merges(state);
  require_messages(state, 1.0, 2.0);
}

void exchange_of_ranks(benchmark::State& state, MpiSession& session) {
  MpiTransport transport(session);
  ExchangeLoop loop(transport, kParameters);
  measure_loop_of_ranks(state, session, kBatch, loop);
  count_merges(state);
  require_messages(state, 1.0, 1.0);
}

void messages_of_ranks(benchmark::State& state, MpiSession& session) {
  AlignedBuffer<float> own = sample_parameters(kParameters, session.rank());
  MpiTransport transport(session);
  const int other = 1 - session.rank();
  const auto send = [&] { transport.send(other, std::as_bytes(own.span()), Purpose::kWeights); };
  const auto receive = [&] { transport.receive(other, std::as_writable_bytes(own.span()), Purpose::kWeights); };
  measure_ranks(state, session, kBatch, [&](benchmark::IterationCount times) {
    for (benchmark::IterationCount i = 0; i < times; ++i) {
      if (session.rank() == 0) {
        send();
        receive();
      } else {
        receive();
        send();
      }
    }
  });
  count_merges(state);
  require_messages(state, 2.0, 2.0);
}

void register_threads() {
  const auto add = [](const char* name, void (*body)(benchmark::State&), int fewest_threads) {
    benchmark::RegisterBenchmark(name, body)
        ->ThreadRange(fewest_threads, kMostThreads)
        ->UseRealTime()
        ->Unit(benchmark::kMicrosecond);
  };
  add("server/merge", merge, 1);
  add("server/copy", copy, 1);
  add("server/handed_copy", handed_copy, kMostThreads);
  add("server/exchange", exchange, kMostThreads);
}

void register_ranks(std::optional<MpiSession>& session) {
  const auto add = [](const char* name, const BenchmarkFunction& body) { register_mpi(name, 2, 10 * kBatch, body); };
  add("server/merge/mpi/ranks:2", [&](benchmark::State& state) { merge_by_ranks(state, *session); });
  add("server/messages/mpi/ranks:2", [&](benchmark::State& state) { messages_of_ranks(state, *session); });
  add("server/exchange/mpi/ranks:2", [&](benchmark::State& state) { exchange_of_ranks(state, *session); });
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  std::optional<prl::MpiSession> session;
  if (prl::launched_by_mpi()) {
    session.emplace();
  } else {
    prl::register_threads();
  }
  prl::register_ranks(session);
  return prl::run_benchmarks_of_ranks(argc, argv);
}
