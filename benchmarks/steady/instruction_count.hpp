// Instructions that this thread executes in user mode, by the processor's own counter (perf_event_open). Virtual machines
// mostly have none.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace prl {

// In the layout of the kernel's answer.
struct CounterReading {
  std::uint64_t instructions = 0;
  std::uint64_t enabled_nanoseconds = 0;
  std::uint64_t running_nanoseconds = 0;
};

// Nothing if the counter missed some of the time: a hybrid CPU counts on one kind of core only, and counters that are
// in demand take turns.
constexpr std::optional<std::uint64_t> instructions_between(const CounterReading& first, const CounterReading& last) {
  const std::uint64_t enabled = last.enabled_nanoseconds - first.enabled_nanoseconds;
  const std::uint64_t running = last.running_nanoseconds - first.running_nanoseconds;
  if (running < enabled || last.instructions <= first.instructions) return std::nullopt;
  return last.instructions - first.instructions;
}

class InstructionCounter {
 public:
  InstructionCounter();
  ~InstructionCounter();
  InstructionCounter(const InstructionCounter&) = delete;
  InstructionCounter& operator=(const InstructionCounter&) = delete;

  bool available() const { return descriptor_ >= 0; }

  // Why it is not, in words; empty where it is.
  const std::string& reason() const { return reason_; }

  // Of this thread since the counter was made; only where it is available().
  std::uint64_t read() const { return reading().instructions; }

  // All zero where it is not available().
  CounterReading reading() const;

 private:
  int descriptor_ = -1;
  std::string reason_;
};

}  // namespace prl
