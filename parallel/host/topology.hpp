// Which CPUs are hardware threads of one physical core, according to hwloc.
#pragma once

#include <sched.h>

#include <vector>

namespace prl {

class Topology {
 public:
  // Reads this machine's topology, or an hwloc description like "package:2 core:4 pu:2". A CPU that hwloc does not know
  // counts as a core of its own.
  explicit Topology(const char* synthetic = nullptr);

  int physical_cores(const cpu_set_t& cpus) const;

  // One of `workers` disjoint parts of `cpus`: whole neighbouring cores while there are enough, otherwise hardware threads.
  cpu_set_t share(const cpu_set_t& cpus, int worker, int workers) const;

 private:
  struct Cpu {
    int number;
    int core;
  };
  std::vector<Cpu> cpus_;  // CPUs that share a core, a cache or a package are adjacent
};

const Topology& host_topology();

}  // namespace prl
