// What the MPI library takes by itself, between two ranks of this host that wait in its own calls, which spin:
//
//   limit/mpi/round_trip/bytes:B/ranks:2     a message of B bytes and one of B bytes back; B = 0 gives the latency
//   limit/mpi/broadcast/bytes:B/ranks:2      from rank 0 to all
//   limit/mpi/broadcast_huge_pages/...       the same between buffers in huge pages
//   limit/mpi/new_message/...                the same after the sender has written the bytes, until an empty answer
//   limit/mpi/all_reduce/bytes:B/ranks:2     sum of floats, known to all
//
// B: 0, a page, the parameters of two separate 256x256 networks, 4 MiB.
#include <algorithm>
#include <functional>
#include <optional>
#include <string>

#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/mpi_harness.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "core/process/huge_page_array.hpp"
#include "parallel/transport/mpi/mpi_error.hpp"

namespace prl {
namespace {

using benchmark::IterationCount;

constexpr int kRanks = 2;

struct Buffers {
  explicit Buffers(int bytes) : count(bytes / static_cast<int>(sizeof(float))), sent(size()), received(size()) {}
  std::size_t size() const { return static_cast<std::size_t>(count); }

  int count;
  AlignedBuffer<float> sent;
  AlignedBuffer<float> received;
  HugePageArray<float> in_huge_pages{size()};
};

using Exchange = void (*)(Buffers& buffers, int rank, MPI_Comm communicator);

void round_trip(Buffers& b, int rank, MPI_Comm communicator) {
  const int other = 1 - rank;
  const auto send = [&] { check_mpi(MPI_Send(b.sent.data(), b.count, MPI_FLOAT, other, 0, communicator), "send"); };
  const auto receive = [&] {
    check_mpi(MPI_Recv(b.received.data(), b.count, MPI_FLOAT, other, 0, communicator, MPI_STATUS_IGNORE), "receive");
  };
  if (rank == 0) send();
  receive();
  if (rank != 0) send();
}

void broadcast(Buffers& b, int /*rank*/, MPI_Comm communicator) {
  check_mpi(MPI_Bcast(b.sent.data(), b.count, MPI_FLOAT, 0, communicator), "broadcast");
}

void broadcast_huge_pages(Buffers& b, int /*rank*/, MPI_Comm communicator) {
  check_mpi(MPI_Bcast(b.in_huge_pages.span().data(), b.count, MPI_FLOAT, 0, communicator), "broadcast");
}

void all_reduce(Buffers& b, int /*rank*/, MPI_Comm communicator) {
  check_mpi(MPI_Allreduce(b.sent.data(), b.received.data(), b.count, MPI_FLOAT, MPI_SUM, communicator), "sum");
}

// A round trip moves its bytes twice.
void measure(benchmark::State& state, const MpiSession& session, Exchange exchange, int bytes, IterationCount batch) {
  Buffers buffers(bytes);
  measure_ranks(state, session, batch, [&](IterationCount iterations) {
    for (IterationCount i = 0; i < iterations; ++i) exchange(buffers, session.rank(), session.communicator());
  });
  // An exchange of no bytes has a latency only.
  const double moved_bytes = exchange == round_trip ? 2.0 * bytes : bytes;
  if (bytes > 0) set_rate(state, "bytes/s", static_cast<double>(state.iterations()) * moved_bytes);
}

// The other limits send the same bytes again and again, which the receiver's cache then has. New ones must come from the
// sender's. Writing them is not timed.
void measure_new_message(benchmark::State& state, const MpiSession& session, int bytes) {
  Buffers buffers(bytes);
  float value = 0.0F;
  while (state.KeepRunning()) {
    value += 1.0F;
    if (session.rank() == 0) std::ranges::fill(buffers.in_huge_pages.span(), value);
    const double start_seconds = monotonic_seconds();
    broadcast_huge_pages(buffers, session.rank(), session.communicator());
    check_mpi(MPI_Barrier(session.communicator()), "answer");
    state.SetIterationTime(monotonic_seconds() - start_seconds);
  }
  set_rate(state, "bytes/s", static_cast<double>(state.iterations()) * bytes);
}

void register_exchange(const std::string& name, Exchange exchange, int bytes, std::optional<MpiSession>& session) {
  constexpr IterationCount kBatches = 20;
  const IterationCount batch = bytes < 10'000 ? 2000 : 50;
  register_mpi(name + "/bytes:" + std::to_string(bytes) + "/ranks:" + std::to_string(kRanks), kRanks, kBatches * batch,
               [=, &session](benchmark::State& state) { measure(state, *session, exchange, bytes, batch); });
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  std::optional<prl::MpiSession> session;
  if (prl::launched_by_mpi()) session.emplace();
  for (const int bytes : {0, 4096, 540'000, 1 << 22}) {
    prl::register_exchange("limit/mpi/round_trip", prl::round_trip, bytes, session);
  }
  prl::register_exchange("limit/mpi/broadcast", prl::broadcast, 540'000, session);
  prl::register_exchange("limit/mpi/broadcast_huge_pages", prl::broadcast_huge_pages, 540'000, session);
  prl::register_mpi("limit/mpi/new_message/bytes:540000/ranks:2", prl::kRanks, 1000,
                    [&session](benchmark::State& state) { prl::measure_new_message(state, *session, 540'000); });
  prl::register_exchange("limit/mpi/all_reduce", prl::all_reduce, 540'000, session);
  return prl::run_benchmarks_of_ranks(argc, argv);
}
