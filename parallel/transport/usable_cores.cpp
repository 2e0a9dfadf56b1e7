#include "parallel/transport/usable_cores.hpp"

#include <algorithm>
#include <fstream>
#include <iterator>
#include <limits>
#include <string>
#include <thread>

#include "parallel/host/control_groups.hpp"
#include "parallel/host/topology.hpp"

namespace prl {
namespace {

std::string read_text(const std::filesystem::path& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

double smallest_limit(const std::vector<ControlGroup>& groups, double (ControlGroup::*limit)() const) {
  double smallest = std::numeric_limits<double>::infinity();
  for (const ControlGroup& group : groups) smallest = std::min(smallest, (group.*limit)());
  return smallest;
}

cpu_set_t affinity_now() {
  cpu_set_t mask;
  CPU_ZERO(&mask);
  if (sched_getaffinity(0, sizeof(mask), &mask) != 0) CPU_ZERO(&mask);
  return mask;
}

int affinity_cores(const cpu_set_t& cpus) {
  const int cores = CPU_COUNT(&cpus);
  return cores > 0 ? cores : static_cast<int>(std::thread::hardware_concurrency());
}

}  // namespace

const cpu_set_t& process_affinity() {
  static const cpu_set_t mask = affinity_now();
  return mask;
}

double control_group_cores(std::string_view membership, const std::filesystem::path& root) {
  return smallest_limit(control_groups(membership, root, "cpu"), &ControlGroup::cores);
}

double control_group_bytes(std::string_view membership, const std::filesystem::path& root) {
  return smallest_limit(control_groups(membership, root, "memory"), &ControlGroup::bytes);
}

double control_group_bytes() { return control_group_bytes(read_text("/proc/self/cgroup"), "/sys/fs/cgroup"); }

cpu_set_t& job_affinity() {
  static cpu_set_t mask = process_affinity();
  return mask;
}

int physical_cores(const cpu_set_t& cpus) {
  const int cores = host_topology().physical_cores(cpus);
  return cores > 0 ? std::min(cores, usable_cores(cpus)) : usable_cores(cpus);
}

int usable_cores() { return usable_cores(process_affinity()); }

int usable_cores(const cpu_set_t& cpus) {
  const double quota = control_group_cores(read_text("/proc/self/cgroup"), "/sys/fs/cgroup");
  const int affinity = affinity_cores(cpus);
  return std::max(1, quota < affinity ? static_cast<int>(quota) : affinity);
}

}  // namespace prl
