// A peer that is late: what the others count as waiting, apart from transfer, over any transport.
#pragma once

#include <chrono>
#include <thread>
#include <vector>

#include "parallel/transport/transport.hpp"

namespace prl::test {

inline constexpr double kLateSeconds = 0.2;

struct LatePeerOutcome {
  bool arrived_whole = true;
  double waiting_seconds = 0.0;  // 0 on the late member
  bool counted_once = true;      // whether waiting and transfer together are no longer than the exchange
};

// Every member sends each other one message of 100,000 bytes; the last member begins kLateSeconds after the others have said
// that they do, whose messages among each other have long come by then. `transport` has moved no gradients before.
inline LatePeerOutcome exchange_with_a_late_peer(Transport& transport) {
  constexpr std::size_t kBytes = 100000;
  const int rank = transport.rank();
  std::vector<std::vector<std::byte>> out;
  std::vector<std::vector<std::byte>> in;
  std::vector<int> peers;
  for (int peer = 0; peer < transport.size(); ++peer) {
    if (peer == rank) continue;
    peers.push_back(peer);
    out.emplace_back(kBytes, static_cast<std::byte>(16 * rank + peer));
    in.emplace_back(kBytes);
  }
  std::vector<Outgoing> outgoing;
  std::vector<Incoming> incoming;
  for (std::size_t i = 0; i < peers.size(); ++i) {
    outgoing.push_back({peers[i], out[i]});
    incoming.push_back({peers[i], in[i]});
  }
  const bool late = rank == transport.size() - 1;
  std::vector<std::byte> word(1);
  if (late) {
    for (const int peer : peers) transport.receive(peer, word, Purpose::kControl);
    std::this_thread::sleep_for(std::chrono::duration<double>(kLateSeconds));
  } else {
    transport.send(transport.size() - 1, word, Purpose::kControl);
  }
  const IntervalClock clock;  // as the transport's: another one would differ by its rate
  const double start_seconds = clock.seconds();
  transport.exchange_all(outgoing, incoming, Purpose::kGradients);
  const double elapsed_seconds = clock.seconds() - start_seconds;
  const CommunicationCount& counted = transport.ledger().of(Purpose::kGradients);
  LatePeerOutcome outcome;
  outcome.counted_once = counted.waiting_seconds + counted.transfer_seconds <= elapsed_seconds;
  for (std::size_t i = 0; i < peers.size(); ++i) {
    const auto expected = static_cast<std::byte>(16 * peers[i] + rank);
    outcome.arrived_whole = outcome.arrived_whole && in[i] == std::vector<std::byte>(kBytes, expected);
  }
  if (!late) outcome.waiting_seconds = counted.waiting_seconds;
  return outcome;
}

}  // namespace prl::test
