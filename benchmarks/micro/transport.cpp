// Transports between two workers:
//
//   transport/round_trip/KIND/bytes:B    a message of B bytes and one of B bytes back; half the time is a latency
//   transport/stream/KIND/bytes:B        64 messages of B bytes one way, then one byte back; bytes/s is the bandwidth
//   transport/write_and_read/bytes:B     one thread writes B bytes and reads them, which every message above includes
//
// KIND: threads of a process or forked processes through shared memory, or MPI ranks of one host. The sender writes each
// message anew, and the receiver reads all of it. A row fails if a message had other bytes than were sent.
#include <algorithm>
#include <optional>
#include <string>
#include <thread>

#include "benchmarks/loops/messages.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/mpi_harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/transport/mpi/mpi_transport.hpp"
#include "parallel/transport/process_group.hpp"
#include "parallel/transport/shared_memory_transport.hpp"

namespace prl {
namespace {

using benchmark::IterationCount;

void check(benchmark::State& state, const MessageLoop& loop) {
  if (!loop.was_always_right()) state.SkipWithError("a message had other bytes than were sent");
}

// The other worker begins its answer when the last message has come.
void count_bytes(benchmark::State& state, const MessagePattern& pattern) {
  const auto bytes = static_cast<double>(pattern.bytes());
  set_rate(state, "bytes/s", static_cast<double>(state.iterations()) * bytes);
  require(state, {.crossing_bytes = bytes, .hand_overs = 2.0, .cores = cores_at_work(2)});
}

void measure_first(benchmark::State& state, const MessagePattern& pattern, SharedMailboxes& mailboxes) {
  const CoreShare cores(0, 2);
  SharedMemoryTransport transport(mailboxes, 0);
  MessageLoop loop(pattern, transport);
  // The clock starts once the other worker is up, as it does for MPI ranks.
  loop.once();
  while (state.KeepRunning()) loop.once();
  check(state, loop);
  count_bytes(state, pattern);
  label_oversubscribed(state, 2);
}

// The second worker counts the iterations, so it needs no telling when to end.
void run_second(const MessagePattern& pattern, SharedMailboxes& mailboxes, IterationCount iterations) {
  const CoreShare cores(1, 2);
  SharedMemoryTransport transport(mailboxes, 1);
  MessageLoop loop(pattern, transport);
  for (IterationCount i = 0; i < 1 + iterations; ++i) loop.once();
}

void between_processes(benchmark::State& state, const MessagePattern& pattern) {
  SharedMailboxes mailboxes(2);
  const ProcessGroup processes(
      2, [&](int) { run_second(pattern, mailboxes, state.max_iterations); }, [] {});
  measure_first(state, pattern, mailboxes);
}

void between_threads(benchmark::State& state, const MessagePattern& pattern) {
  SharedMailboxes mailboxes(2);
  const std::jthread second([&] { run_second(pattern, mailboxes, state.max_iterations); });
  measure_first(state, pattern, mailboxes);
}

void between_ranks(benchmark::State& state, const MessagePattern& pattern, IterationCount batch, MpiSession& session) {
  MpiTransport transport(session);
  MessageLoop loop(pattern, transport);
  measure_loop_of_ranks(state, session, batch, loop);
  check(state, loop);
  count_bytes(state, pattern);
  label_oversubscribed(state, session.size());
}

void write_and_read(benchmark::State& state, std::size_t bytes) {
  Payload payload(bytes);
  while (state.KeepRunning()) {
    payload.write_next();
    payload.read_next();
  }
  if (!payload.was_always_right()) state.SkipWithError("other bytes were read than written");
  set_rate(state, "bytes/s", static_cast<double>(state.iterations()) * static_cast<double>(bytes));
}

void register_pattern(const std::string& name, const MessagePattern& pattern, std::optional<MpiSession>& session) {
  constexpr IterationCount kBatches = 20;
  constexpr std::size_t kBatchBytes = std::size_t{32} << 20;
  const auto batch =
      std::clamp(static_cast<IterationCount>(kBatchBytes / pattern.bytes()), IterationCount{1}, IterationCount{500});
  const std::string size = "/bytes:" + std::to_string(pattern.message_bytes);
  register_local(name + "/processes" + size, [=](benchmark::State& state) { between_processes(state, pattern); });
  register_local(name + "/threads" + size, [=](benchmark::State& state) { between_threads(state, pattern); });
  register_mpi(name + "/mpi" + size + "/ranks:2", 2, kBatches * batch,
               [=, &session](benchmark::State& state) { between_ranks(state, pattern, batch, *session); });
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  std::optional<prl::MpiSession> session;
  if (prl::launched_by_mpi()) session.emplace();
  constexpr std::size_t kLargest = std::size_t{4} << 20;
  for (std::size_t bytes = 1; bytes <= kLargest; bytes *= 16) {
    prl::register_pattern("transport/round_trip", {bytes, 1, bytes}, session);
    prl::register_local("transport/write_and_read/bytes:" + std::to_string(bytes),
                        [bytes](benchmark::State& state) { prl::write_and_read(state, bytes); });
  }
  for (std::size_t bytes = 1024; bytes <= kLargest; bytes *= 16) {
    prl::register_pattern("transport/stream", {bytes, 64, 1}, session);
  }
  return prl::run_benchmarks_of_ranks(argc, argv);
}
