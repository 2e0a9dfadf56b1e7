#include "core/process/trace.hpp"

#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <new>
#include <system_error>

#include "core/accounting/run_accounts.hpp"
#include "core/process/interval_clock.hpp"

namespace prl {
namespace {

constexpr std::size_t kMostThreads = 256;

std::atomic<std::size_t>* offered = nullptr;
std::span<TraceEvent> events;
thread_local TraceEvent* last = nullptr;

void* shared_zeros(std::size_t bytes) {
  void* memory = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) throw std::system_error(errno, std::generic_category(), "no memory for --trace");
  return memory;
}

}  // namespace

void start_trace(std::size_t capacity) {
  offered = new (shared_zeros(sizeof(*offered))) std::atomic<std::size_t>(0);
  events = {static_cast<TraceEvent*>(shared_zeros(capacity * sizeof(TraceEvent))), capacity};
  pthread_atfork(nullptr, nullptr, [] { last = nullptr; });
  tracing = true;
  start_accounts(kMostThreads, false);
}

double trace_seconds() { return monotonic_seconds(); }

void trace_since(Activity activity, double begin) { trace_between(activity, begin, trace_seconds()); }

void trace_between(Activity activity, double begin, double end) {
  if (last != nullptr) {
    begin = std::max(begin, last->end);
    if (end <= begin) return;
    if (last->activity == activity && begin == last->end) {
      last->end = end;
      return;
    }
  }
  const std::size_t place = offered->fetch_add(1, std::memory_order_relaxed);
  if (place >= events.size()) {
    last = nullptr;
    return;
  }
  events[place] = {
      begin, end, 0, last != nullptr ? last->process : getpid(), last != nullptr ? last->thread : gettid(), activity};
  last = &events[place];
}

std::span<const TraceEvent> traced_events() { return events.first(std::min(offered->load(), events.size())); }

std::size_t dropped_trace_events() { return offered->load() - traced_events().size(); }

}  // namespace prl
