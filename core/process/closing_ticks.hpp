// A counter that advances while any process of a run waits for its environments to close.
//
// A parent kills a worker that is slow to exit, unless this counter shows that the worker may still be closing.
#pragma once

#include <sys/mman.h>

#include <atomic>
#include <cstdint>
#include <new>

namespace prl {

// Processes that are forked after the first call share the counter.
inline std::atomic<std::uint64_t>& closing_ticks() {
  using Counter = std::atomic<std::uint64_t>;
  static Counter unshared{0};
  static Counter* const counter = [] {
    void* const memory = mmap(nullptr, sizeof(Counter), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    return memory == MAP_FAILED ? &unshared : new (memory) Counter{0};
  }();
  return *counter;
}

}  // namespace prl
