#include "parallel/transport/usable_cores.hpp"

#include <algorithm>
#include <fstream>
#include <iterator>
#include <limits>
#include <sstream>
#include <string>
#include <thread>

#include "parallel/host/topology.hpp"

namespace prl {
namespace {

constexpr double kUnlimited = std::numeric_limits<double>::infinity();

std::string read_text(const std::filesystem::path& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

// "QUOTA PERIOD" in microseconds; QUOTA is "max" (version 2) or -1 (version 1) where there is none.
double cores_of_quota(const std::string& text) {
  std::istringstream words(text);
  double quota = 0.0;
  double period = 0.0;
  if (!(words >> quota >> period) || quota <= 0.0 || period <= 0.0) return kUnlimited;
  return quota / period;
}

double cores_of_group(const std::filesystem::path& folder, bool version_2) {
  if (version_2) return cores_of_quota(read_text(folder / "cpu.max"));
  return cores_of_quota(read_text(folder / "cpu.cfs_quota_us") + " " + read_text(folder / "cpu.cfs_period_us"));
}

double bytes_of_group(const std::filesystem::path& folder, bool version_2) {
  double bytes = 0.0;
  return std::ifstream(folder / (version_2 ? "memory.max" : "memory.limit_in_bytes")) >> bytes ? bytes : kUnlimited;
}

using GroupLimit = double (*)(const std::filesystem::path& folder, bool version_2);

double smallest_to_root(const std::filesystem::path& mount, const std::string& group, bool version_2,
                        GroupLimit limit) {
  std::error_code ignored;
  std::filesystem::path folder = mount / std::filesystem::path(group).relative_path();
  if (!std::filesystem::exists(folder, ignored)) folder = mount;
  double smallest = limit(mount, version_2);
  for (; folder != mount && folder.has_relative_path(); folder = folder.parent_path()) {
    smallest = std::min(smallest, limit(folder, version_2));
  }
  return smallest;
}

double smallest_limit(std::string_view membership, const std::filesystem::path& root, const std::string& controller,
                      GroupLimit limit) {
  double smallest = kUnlimited;
  std::istringstream lines{std::string(membership)};
  for (std::string line; std::getline(lines, line);) {  // hierarchy:controllers:path
    const std::size_t first = line.find(':');
    const std::size_t second = first == std::string::npos ? first : line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    const std::string group = line.substr(second + 1);
    if (controllers.empty()) {
      smallest = std::min(smallest, smallest_to_root(root, group, true, limit));
    } else if (("," + controllers + ",").find("," + controller + ",") != std::string::npos) {
      smallest = std::min(smallest, smallest_to_root(root / controller, group, false, limit));
    }
  }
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
  return smallest_limit(membership, root, "cpu", cores_of_group);
}

double control_group_bytes(std::string_view membership, const std::filesystem::path& root) {
  return smallest_limit(membership, root, "memory", bytes_of_group);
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
