#include "benchmarks/steady/instruction_count.hpp"

#include <linux/perf_event.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace prl {

// Checked here, since no test can make a counter pause.
static_assert(instructions_between({100, 50, 20}, {400, 90, 60}) == 300U);
static_assert(!instructions_between({100, 50, 50}, {400, 90, 89}));
static_assert(!instructions_between({}, {}));

InstructionCounter::InstructionCounter() {
  perf_event_attr attributes{};
  attributes.size = sizeof(attributes);
  attributes.type = PERF_TYPE_HARDWARE;
  attributes.config = PERF_COUNT_HW_INSTRUCTIONS;
  attributes.exclude_kernel = 1;
  attributes.exclude_hv = 1;
  attributes.read_format = PERF_FORMAT_TOTAL_TIME_ENABLED | PERF_FORMAT_TOTAL_TIME_RUNNING;
  const long opened = ::syscall(SYS_perf_event_open, &attributes, 0, -1, -1, 0UL);
  if (opened < 0) {
    reason_ = std::string("the processor's counter can't be read here (") + std::strerror(errno) + ")";
    return;
  }
  descriptor_ = static_cast<int>(opened);
  // Some virtual machines open a counter that never moves.
  if (read() == 0) {
    ::close(descriptor_);
    descriptor_ = -1;
    reason_ = "the processor's counter does not advance on this machine";
  }
}

InstructionCounter::~InstructionCounter() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

CounterReading InstructionCounter::reading() const {
  if (!available()) return {};
  CounterReading value;
  return ::read(descriptor_, &value, sizeof(value)) == static_cast<ssize_t>(sizeof(value)) ? value : CounterReading{};
}

}  // namespace prl
