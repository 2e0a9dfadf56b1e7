// Which cores a run divides among its workers (core_share.hpp), if it does not need them all.
//
// Synchronous workers wait for the slowest one, and exchange data through their caches. So they take the fastest kind of
// core first, and stay within one L3 cache, or else one socket, while they fit. Of equal caches a run takes the one on
// which the kernel has started it, and then the next ones, so that simultaneous runs do not all take the first.
#pragma once

#include <sched.h>

#include <cstdint>

namespace prl {

// The values of the variable PRL_CORES.
enum class CorePolicy : std::uint8_t {
  kDefault,   // Workers are pinned to the best cores, and a thread that works alone may use any core.
  kFastest,   // Such a thread keeps to the best cores too, as a timed baseline must.
  kAll,       // Workers divide all cores evenly and in order.
  kUnpinned,  // No affinity mask is changed.
};

// Throws std::invalid_argument for an unknown value.
CorePolicy core_policy();

struct CoreDemand {
  int shares = 1;         // The most workers or learner threads that are busy at a time on this host.
  int threads_each = 1;   // The busy threads within each share.
  int beside_ranks = 0;   // The first shares belong to no MPI rank, but to the learner of a pipeline.
  bool spreads = false;   // The run divides all cores, as if there were no choice.
  bool has_jobs = false;  // Separate MPI jobs cannot agree on a cache, so each takes the first.
};

// The choice holds for the whole process while this object lives. It is made before the workers start. It has no effect
// with PRL_CORES=all or unpinned, or outside of the main thread, where a run shares the process with others.
class CoreChoice {
 public:
  explicit CoreChoice(const CoreDemand& demand);
  ~CoreChoice();
  CoreChoice(const CoreChoice&) = delete;
  CoreChoice& operator=(const CoreChoice&) = delete;

 private:
  bool holds_;
};

// While this object lives, the calling thread and all workers keep to one CPU of each of the best `cores` cores. It is
// for benchmarks that must not occupy a whole machine.
class ConfinedCores {
 public:
  explicit ConfinedCores(int cores);
  ~ConfinedCores();
  ConfinedCores(const ConfinedCores&) = delete;
  ConfinedCores& operator=(const ConfinedCores&) = delete;

  const cpu_set_t& cpus() const { return cpus_; }

 private:
  cpu_set_t cpus_{};
};

// Makes a choice for any number of workers, which holds whenever no CoreChoice lives. It is for programs such as
// benchmarks, whose workers belong to no run. Only the first call has an effect.
void choose_cores_of_program();

// Makes the choice again around this CPU. The ranks of a host must all name the same one.
void choose_cores_near(int cpu);

// The CPUs that `workers` workers divide. A timed serial run gets all of the fastest kind. This allocates nothing.
cpu_set_t chosen_cores(int workers);

// The CPUs of one of `workers` workers while it works alone.
cpu_set_t cores_of_lone_worker(int workers);

// The `beside_ranks` of the choice, or 0 without one.
int shares_beside_ranks();

// A number that changes with every choice.
int core_choice_version();

// Whether the busy threads of such a run get cores of several kinds.
bool gets_unequal_cores(const CoreDemand& demand);

}  // namespace prl
