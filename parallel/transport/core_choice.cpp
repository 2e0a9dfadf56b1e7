#include "parallel/transport/core_choice.hpp"

#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "parallel/host/topology.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/transport/usable_cores.hpp"

namespace prl {
namespace {

// A serial demand would confine the main thread, and with it all threads that take no share.
constexpr CoreDemand kStandingDemand{.shares = 2};

struct ChosenCores {
  CoreDemand demand;
  std::vector<PhysicalCore> best_first;  // It is empty while there is no choice.
  std::vector<PhysicalCore> standing;    // This order holds between the choices of runs.
  std::optional<cpu_set_t> confined;     // These CPUs take the place of any choice.
  int version = 0;
};

ChosenCores& choice_of_process() {
  static ChosenCores choice;
  return choice;
}

// Only benchmark programs have a standing choice.
bool is_timed_run() { return core_policy() == CorePolicy::kFastest || !choice_of_process().standing.empty(); }

bool divides_all_cores(const CoreDemand& demand) {
  if (core_policy() == CorePolicy::kAll || core_policy() == CorePolicy::kUnpinned) return true;
  // Users start a serial run for each core, and all of those would crowd onto the fastest kind.
  if (demand.shares == 1 && !is_timed_run()) return true;
  if (!demand.spreads) return false;
  // The fastest kind of core is enough if it has a spare core for each share.
  const std::vector<int> counts = host_topology().cores_by_kind(job_affinity());
  return counts.size() < 2 || counts.front() < 2 * demand.shares * demand.threads_each;
}

std::vector<PhysicalCore> best_cores_first(const CoreDemand& demand, int near_cpu) {
  const std::vector<PhysicalCore> cores = host_topology().cores_of(process_affinity());
  CorePlace home;
  for (const PhysicalCore& core : cores) {
    if (!demand.has_jobs && near_cpu >= 0 && CPU_ISSET(near_cpu, &core.cpus)) home = core.place;
  }
  const int needed = demand.shares * demand.threads_each;
  const auto drawbacks = [&](const PhysicalCore& core) {
    const CorePlace& place = core.place;
    const bool too_small = std::ranges::count(cores, place, &PhysicalCore::place) < needed;
    const auto shares_socket = [&](const PhysicalCore& other) {
      return other.place.kind == place.kind && other.place.socket == place.socket;
    };
    const bool small_socket = std::ranges::count_if(cores, shares_socket) < needed;
    // Sockets and caches follow in a circle from the run's own, so that runs from different caches do not meet.
    const auto socket_order = std::pair(place.socket < home.socket, place.socket);
    const auto cache_order = std::pair(place.cache < home.cache, place.cache);
    return std::tuple(place.kind, too_small, small_socket, socket_order, cache_order);
  };
  std::vector<PhysicalCore> sorted = cores;
  std::ranges::stable_sort(sorted, {}, drawbacks);
  return sorted;
}

}  // namespace

CorePolicy core_policy() {
  const char* const variable = std::getenv("PRL_CORES");
  const std::string_view value = variable != nullptr ? variable : "";
  if (value.empty()) return CorePolicy::kDefault;
  if (value == "fastest") return CorePolicy::kFastest;
  if (value == "all") return CorePolicy::kAll;
  if (value == "unpinned") return CorePolicy::kUnpinned;
  throw std::invalid_argument("PRL_CORES is '" + std::string(value) + "': give unpinned, all or fastest, or unset it");
}

CoreChoice::CoreChoice(const CoreDemand& demand) : holds_(::syscall(SYS_gettid) == ::getpid()) {
  if (!holds_) return;
  ChosenCores& choice = choice_of_process();
  choice.demand = demand;
  choice.best_first.clear();
  ++choice.version;
  if (divides_all_cores(demand)) return;
  choice.best_first = best_cores_first(demand, ::sched_getcpu());
  // A serial run never asks for a share.
  if (demand.shares == 1) keep_to_core_share(0, 1);
}

CoreChoice::~CoreChoice() {
  if (!holds_) return;
  ChosenCores& choice = choice_of_process();
  const bool was_serial = choice.demand.shares == 1 && !choice.best_first.empty();
  choice.demand = kStandingDemand;
  choice.best_first = choice.standing;
  ++choice.version;
  if (was_serial) leave_core_share();
}

ConfinedCores::ConfinedCores(int cores) {
  for (const PhysicalCore& core : host_topology().cores_of(chosen_cores(cores))) {
    std::size_t first_cpu = 0;
    while (!CPU_ISSET(first_cpu, &core.cpus)) ++first_cpu;
    if (CPU_COUNT(&cpus_) < cores) CPU_SET(first_cpu, &cpus_);
  }
  choice_of_process().confined = cpus_;
  ++choice_of_process().version;
  leave_core_share();
}

ConfinedCores::~ConfinedCores() {
  choice_of_process().confined.reset();
  ++choice_of_process().version;
  leave_core_share();
}

void choose_cores_of_program() {
  ChosenCores& choice = choice_of_process();
  if (!choice.standing.empty() || divides_all_cores(kStandingDemand)) return;
  choice.demand = kStandingDemand;
  choice.standing = best_cores_first(choice.demand, ::sched_getcpu());
  choice.best_first = choice.standing;
  ++choice.version;
}

void choose_cores_near(int cpu) {
  ChosenCores& choice = choice_of_process();
  if (choice.best_first.empty()) return;
  choice.best_first = best_cores_first(choice.demand, cpu);
  ++choice.version;
}

cpu_set_t chosen_cores(int workers) {
  const ChosenCores& choice = choice_of_process();
  if (choice.confined) return *choice.confined;
  const bool serial = choice.demand.shares == 1;
  // A thread without a share, such as one that drives MPI's progress, should find the cores that the workers leave free.
  if (choice.best_first.empty() || (workers == 1 && !serial)) return process_affinity();

  const CorePlace& best = choice.best_first.front().place;
  int needed = workers * choice.demand.threads_each;
  cpu_set_t cpus{};
  for (const PhysicalCore& core : choice.best_first) {
    // Spare cores that are just as good let the kernel move a worker away from other programs.
    const bool as_good = serial || choice.demand.spreads ? core.place.kind == best.kind : core.place == best;
    if (needed > 0 || as_good) CPU_OR(&cpus, &cpus, &core.cpus);
    --needed;
  }
  return cpus;
}

cpu_set_t cores_of_lone_worker(int workers) {
  return is_timed_run() || choice_of_process().confined ? chosen_cores(workers) : process_affinity();
}

int shares_beside_ranks() {
  const ChosenCores& choice = choice_of_process();
  return choice.best_first.empty() ? 0 : choice.demand.beside_ranks;
}

int core_choice_version() { return choice_of_process().version; }

bool gets_unequal_cores(const CoreDemand& demand) {
  const std::vector<int> counts = host_topology().cores_by_kind(job_affinity());
  const int threads = demand.shares * demand.threads_each;
  if (counts.size() < 2 || threads < 2) return false;
  const bool bound_by_launcher = !CPU_EQUAL(&job_affinity(), &process_affinity());
  const bool unpinned = demand.shares > usable_cores();
  return threads > counts.front() || bound_by_launcher || unpinned || divides_all_cores(demand);
}

}  // namespace prl
