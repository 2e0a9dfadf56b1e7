#include "parallel/transport/core_share.hpp"

#include <sched.h>
#include <algorithm>
#include <tuple>
#include <utility>

#include "core/process/interval_clock.hpp"
#include "parallel/host/topology.hpp"
#include "parallel/transport/core_choice.hpp"
#include "parallel/transport/usable_cores.hpp"

namespace prl {
namespace {

// Each return to a share is followed by this many times its duration without another.
constexpr double kFreeTimePerReturn = 1000.0;
constexpr double kLongestFreeSeconds = 0.5;

struct ThreadCores {
  std::tuple<int, int, int> share{0, 0, 0};  // of no share: the thread may have inherited any
  cpu_set_t pinned{};
  cpu_set_t alone{};
  bool has_share = false;
  bool is_free = false;
  double free_until = 0.0;
};

thread_local ThreadCores thread_cores;

}  // namespace

void keep_to_core_share(int worker, int workers) {
  static const int usable = usable_cores();
  static const bool pins = core_policy() != CorePolicy::kUnpinned;
  const bool shared = workers > 1 && workers <= usable;
  if (!pins || CPU_COUNT(&process_affinity()) == 0) return;
  const int version = core_choice_version();
  const auto share = shared ? std::tuple(worker, workers, version) : std::tuple(0, 1, version);
  ThreadCores& own = thread_cores;
  if (std::exchange(own.share, share) == share) return;
  own.pinned = shared ? host_topology().share(chosen_cores(workers), worker, workers) : chosen_cores(1);
  own.alone = cores_of_lone_worker(workers);
  own.has_share = shared;
  own.is_free = false;
  sched_setaffinity(0, sizeof(own.pinned), &own.pinned);
}

LoneWorkScope::LoneWorkScope() {
  ThreadCores& own = thread_cores;
  if (!own.has_share || own.is_free) return;
  own.is_free = true;
  sched_setaffinity(0, sizeof(own.alone), &own.alone);
}

LoneWorkScope::~LoneWorkScope() {
  ThreadCores& own = thread_cores;
  if (!own.is_free) return;
  const double begin = monotonic_seconds();
  if (begin < own.free_until) return;
  sched_setaffinity(0, sizeof(own.pinned), &own.pinned);
  own.is_free = false;
  const double end = monotonic_seconds();
  own.free_until = end + std::min(kFreeTimePerReturn * (end - begin), kLongestFreeSeconds);
}

}  // namespace prl
