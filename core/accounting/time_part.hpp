// What a thread can be doing. docs/run-record.md says what each part holds.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace prl {

enum class TimePart : std::uint8_t {
  kEnvironments,
  kResets,
  kInference,
  kGradients,
  kOptimiser,
  kOther,
  kTransfer,
  kWaiting,
  kRollout,  // environments and inference in turn, which are told apart by timing a sample of the steps
  kEvaluation,
  kHandOver,  // calls of a module's interpreter, without its computing; records count it within transfer
  kUntimed,   // the rest of what lies outside the timed window, such as checkpoints
};
inline constexpr std::size_t kTimeParts = static_cast<std::size_t>(TimePart::kUntimed) + 1;

struct PartSeconds {
  std::array<double, kTimeParts> values{};

  double& operator[](TimePart part) { return values[static_cast<std::size_t>(part)]; }
  double operator[](TimePart part) const { return values[static_cast<std::size_t>(part)]; }
};

// A thread may have several roles. The leader is worker 0's thread, whose rounds make the timed window.
enum class ThreadRole : std::uint8_t { kActor = 1, kLearner = 2, kProgress = 4, kLeader = 8 };

}  // namespace prl
