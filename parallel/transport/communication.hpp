// What crosses workers, counted at the one seam where it crosses: bytes, messages and seconds, by purpose.
//
// A message counts with its payload, whether it is copied or read in place from shared memory: the counts say what a
// topology has to move, the seconds what moving it cost. `transfer_seconds` is the time this worker spent handing over
// or taking in data that was there; `waiting_seconds` is the time it spent waiting for a peer to have it.
//
// A delivery is timed between two events, whoever works or waits meanwhile. That of the weights lasts from the learner's
// first send until the last worker holds them. That of the trajectories lasts from the end of the last worker's rollout
// until the learner holds them all.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/process/interval_clock.hpp"
#include "core/process/trace.hpp"

namespace prl {

enum class Purpose { kWeights, kTrajectories, kGradients, kControl };
inline constexpr int kPurposeCount = 4;
constexpr std::string_view name_of(Purpose purpose) {
  constexpr std::array<std::string_view, kPurposeCount> kNames = {"weights", "trajectories", "gradients", "control"};
  return kNames[static_cast<std::size_t>(purpose)];
}

struct CommunicationCount {
  std::uint64_t bytes = 0;
  std::uint64_t messages = 0;
  double transfer_seconds = 0.0;
  double waiting_seconds = 0.0;
  std::uint64_t deliveries = 0;  // the rounds whose delivery was timed
  double delivery_seconds = 0.0;
};

// One worker's counts. Not synchronised: each worker owns its own, in shared memory where others read it.
class CommunicationLedger {
 public:
  void add_message(Purpose purpose, std::size_t bytes) {
    auto& count = counts_[static_cast<std::size_t>(purpose)];
    count.bytes += bytes;
    ++count.messages;
  }
  void add_transfer(Purpose purpose, double seconds) { at(purpose).transfer_seconds += seconds; }
  void add_waiting(Purpose purpose, double seconds) { at(purpose).waiting_seconds += seconds; }
  void add_delivery(Purpose purpose, double seconds) {
    ++at(purpose).deliveries;
    at(purpose).delivery_seconds += seconds;
  }
  void add(const CommunicationLedger& other) {
    for (std::size_t p = 0; p < counts_.size(); ++p) add(static_cast<Purpose>(p), other.counts_[p]);
  }
  const CommunicationCount& of(Purpose purpose) const { return counts_[static_cast<std::size_t>(purpose)]; }
  void reset() { counts_ = {}; }
  void add(Purpose purpose, const CommunicationCount& other) {
    CommunicationCount& count = at(purpose);
    count.bytes += other.bytes;
    count.messages += other.messages;
    count.transfer_seconds += other.transfer_seconds;
    count.waiting_seconds += other.waiting_seconds;
    count.deliveries += other.deliveries;
    count.delivery_seconds += other.delivery_seconds;
  }

 private:
  CommunicationCount& at(Purpose purpose) { return counts_[static_cast<std::size_t>(purpose)]; }
  std::array<CommunicationCount, kPurposeCount> counts_{};
};

}  // namespace prl
