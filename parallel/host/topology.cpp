#include "parallel/host/topology.hpp"

#include <hwloc.h>

#include <bitset>
#include <cstdlib>
#include <memory>
#include <utility>

namespace prl {

Topology::Topology(const char* synthetic) {
  std::bitset<CPU_SETSIZE> known;
  hwloc_topology_t topology = nullptr;
  if (hwloc_topology_init(&topology) == 0) {
    const std::unique_ptr<hwloc_topology, void (*)(hwloc_topology_t)> owner(topology, hwloc_topology_destroy);
    // hwloc's x86 backend would move this thread to every CPU in turn.
    hwloc_topology_set_components(topology, HWLOC_TOPOLOGY_COMPONENTS_FLAG_BLACKLIST, "x86");
    hwloc_topology_set_flags(topology, HWLOC_TOPOLOGY_FLAG_INCLUDE_DISALLOWED);
    if (synthetic != nullptr) hwloc_topology_set_synthetic(topology, synthetic);
    const bool loaded = hwloc_topology_load(topology) == 0;
    for (hwloc_obj_t cpu = loaded ? hwloc_get_obj_by_type(topology, HWLOC_OBJ_PU, 0) : nullptr; cpu != nullptr;
         cpu = cpu->next_cousin) {
      const hwloc_obj* core = hwloc_get_ancestor_obj_by_type(topology, HWLOC_OBJ_CORE, cpu);
      if (core == nullptr || cpu->os_index >= CPU_SETSIZE) continue;
      cpus_.push_back({static_cast<int>(cpu->os_index), hwloc_bitmap_first(core->cpuset)});
      known.set(cpu->os_index);
    }
  }
  for (int cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
    if (!known[static_cast<std::size_t>(cpu)]) cpus_.push_back({cpu, cpu});
  }
}

int Topology::physical_cores(const cpu_set_t& cpus) const {
  int cores = 0;
  int last = -1;
  for (const Cpu& cpu : cpus_) {
    if (CPU_ISSET(cpu.number, &cpus) && std::exchange(last, cpu.core) != cpu.core) ++cores;
  }
  return cores;
}

cpu_set_t Topology::share(const cpu_set_t& cpus, int worker, int workers) const {
  const int cores = physical_cores(cpus);
  const int units = workers <= cores ? cores : CPU_COUNT(&cpus);
  cpu_set_t part{};
  int unit = -1;
  int last = -1;
  for (const Cpu& cpu : cpus_) {
    if (!CPU_ISSET(cpu.number, &cpus)) continue;
    if (std::exchange(last, cpu.core) != cpu.core || workers > cores) ++unit;
    if (unit >= worker * units / workers && unit < (worker + 1) * units / workers) CPU_SET(cpu.number, &part);
  }
  return part;
}

const Topology& host_topology() {
  // hwloc does not read HWLOC_SYNTHETIC by itself once a backend is excluded.
  static const Topology topology(std::getenv("HWLOC_SYNTHETIC"));
  return topology;
}

}  // namespace prl
