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
#include <span>
#include <string>
#include <thread>

#include "benchmarks/micro/support/checksum.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/mpi_harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/transport/mpi/mpi_transport.hpp"
#include "parallel/transport/process_group.hpp"
#include "parallel/transport/shared_memory_transport.hpp"

namespace prl {
namespace {

using benchmark::IterationCount;

// One iteration: `messages` messages of `message_bytes`, then one of `answer_bytes` back.
struct Pattern {
  std::size_t message_bytes;
  int messages;
  std::size_t answer_bytes;

  std::size_t bytes() const { return message_bytes * static_cast<std::size_t>(messages) + answer_bytes; }
};

// A buffer for a series of messages, in which every byte of a message is that message's number, modulo 256.
class Payload {
 public:
  explicit Payload(std::size_t size) : bytes_(size) {
    std::ranges::fill(span(), std::byte{1});
    checksum_of_ones_ = checksum(span());
  }

  std::span<std::byte> span() { return bytes_.span(); }
  void write_next() { std::ranges::fill(span(), std::byte{++written_}); }
  void read_next() { differences_ |= checksum(span()) ^ (++read_ * checksum_of_ones_); }
  bool was_always_right() const { return differences_ == 0; }

 private:
  AlignedBuffer<std::byte> bytes_;
  std::uint32_t checksum_of_ones_ = 0;
  std::uint32_t differences_ = 0;
  std::uint8_t written_ = 1;
  std::uint8_t read_ = 1;
};

// One worker's half of the iterations; worker 0 sends the messages.
class Partner {
 public:
  Partner(const Pattern& pattern, Transport& transport)
      : pattern_(pattern), transport_(transport), message_(pattern.message_bytes), answer_(pattern.answer_bytes) {}

  void run(IterationCount iterations) {
    for (IterationCount i = 0; i < iterations; ++i) transport_.rank() == 0 ? call() : answer();
  }

  void check(benchmark::State& state) const {
    if (!answer_.was_always_right()) state.SkipWithError("a message had other bytes than were sent");
  }

 private:
  void call() {
    for (int m = 0; m < pattern_.messages; ++m) {
      message_.write_next();
      transport_.send(1, message_.span(), Purpose::kControl);
    }
    transport_.receive(1, answer_.span(), Purpose::kControl);
    answer_.read_next();
  }
  void answer() {
    for (int m = 0; m < pattern_.messages; ++m) {
      transport_.receive(0, message_.span(), Purpose::kControl);
      message_.read_next();
    }
    // A stale answer tells worker 0 that a message was wrong.
    if (message_.was_always_right()) answer_.write_next();
    transport_.send(0, answer_.span(), Purpose::kControl);
  }

  Pattern pattern_;
  Transport& transport_;
  Payload message_;
  Payload answer_;
};

// The other worker begins its answer when the last message has come.
void count_bytes(benchmark::State& state, const Pattern& pattern) {
  const auto bytes = static_cast<double>(pattern.bytes());
  set_rate(state, "bytes/s", static_cast<double>(state.iterations()) * bytes);
  require(state, {.crossing_bytes = bytes, .hand_overs = 2.0, .cores = cores_at_work(2)});
}

void measure_first(benchmark::State& state, const Pattern& pattern, SharedMailboxes& mailboxes) {
  const CoreShare cores(0, 2);
  SharedMemoryTransport transport(mailboxes, 0);
  Partner partner(pattern, transport);
  // The clock starts once the other worker is up, as it does for MPI ranks.
  partner.run(1);
  while (state.KeepRunning()) partner.run(1);
  partner.check(state);
  count_bytes(state, pattern);
  label_oversubscribed(state, 2);
}

// The second worker counts the iterations, so it needs no telling when to end.
void run_second(const Pattern& pattern, SharedMailboxes& mailboxes, IterationCount iterations) {
  const CoreShare cores(1, 2);
  SharedMemoryTransport transport(mailboxes, 1);
  Partner(pattern, transport).run(1 + iterations);
}

void between_processes(benchmark::State& state, const Pattern& pattern) {
  SharedMailboxes mailboxes(2);
  const ProcessGroup processes(
      2, [&](int) { run_second(pattern, mailboxes, state.max_iterations); }, [] {});
  measure_first(state, pattern, mailboxes);
}

void between_threads(benchmark::State& state, const Pattern& pattern) {
  SharedMailboxes mailboxes(2);
  const std::jthread second([&] { run_second(pattern, mailboxes, state.max_iterations); });
  measure_first(state, pattern, mailboxes);
}

void between_ranks(benchmark::State& state, const Pattern& pattern, IterationCount batch, MpiSession& session) {
  MpiTransport transport(session);
  Partner partner(pattern, transport);
  measure_ranks(state, session, batch, [&](IterationCount iterations) { partner.run(iterations); });
  partner.check(state);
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

void register_pattern(const std::string& name, const Pattern& pattern, std::optional<MpiSession>& session) {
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
