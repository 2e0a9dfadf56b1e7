// What this machine is, as far as it bears on a measurement.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace prl {

struct CacheSize {
  std::string name;  // l1d, l1i, l2, l3
  std::int64_t bytes = 0;
};

struct Machine {
  std::string cpu;
  int usable_cores = 1;  // by affinity and cgroup quota, rounded down, at least 1
  int cores_of_job = 1;  // physical, with those of the other hosts that a launcher has put ranks on
  std::vector<CacheSize> caches;
  std::int64_t memory_bytes = 0;
  std::string kernel;
  std::string instruction_set;  // widest one that this build uses
  int physical_cores = 1;       // among the usable ones
  int cores_of_process = 1;     // physical; fewer where a launcher has bound this rank
  int real_cores = 0;           // the usable ones, where PRL_ASSUME_CORES has set the counts above; otherwise 0
};

// The cores that PRL_ASSUME_CORES names, for trying plans and reports of a larger machine; otherwise 0. Throws UsageError.
int assumed_cores();

// The memory that a run may use: the machine's, or less in a container or a scheduler's job.
double memory_bytes();

Machine describe_machine();

}  // namespace prl
