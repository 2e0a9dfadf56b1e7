#include "runner/io/machine.hpp"

#include <fmt/format.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <fstream>
#include <limits>
#include <string_view>

#include "parallel/transport/usable_cores.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/process/mpi_job.hpp"
#include "runner/process/processor_level.hpp"

namespace prl {
namespace {

std::string cpu_field(const std::string& name) {
  std::ifstream file("/proc/cpuinfo");
  for (std::string line; std::getline(file, line);) {
    const std::size_t colon = line.find(": ");
    if (line.starts_with(name) && colon != std::string::npos) return line.substr(colon + 2);
  }
  return "";
}

// Arm's kernels give no name, only the numbers of the maker and of the design.
std::string cpu_model() {
  if (std::string name = cpu_field("model name"); !name.empty()) return name;
  const std::string part = cpu_field("CPU part");
  return part.empty() ? "unknown" : "Arm, implementer " + cpu_field("CPU implementer") + ", part " + part;
}

std::vector<CacheSize> cache_sizes() {
  std::vector<CacheSize> caches;
  const std::vector<std::pair<std::string, int>> levels = {{"l1d", _SC_LEVEL1_DCACHE_SIZE},
                                                           {"l1i", _SC_LEVEL1_ICACHE_SIZE},
                                                           {"l2", _SC_LEVEL2_CACHE_SIZE},
                                                           {"l3", _SC_LEVEL3_CACHE_SIZE}};
  for (const auto& [name, key] : levels) {
    const long bytes = ::sysconf(key);
    if (bytes > 0) caches.push_back({name, bytes});
  }
  return caches;
}

}  // namespace

int assumed_cores() {
  const char* const variable = std::getenv("PRL_ASSUME_CORES");
  const std::string_view text = variable != nullptr ? variable : "";
  if (text.empty()) return 0;
  int cores = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), cores);
  if (error != std::errc() || end != text.end() || cores < 1 || cores > CPU_SETSIZE) {
    throw UsageError(fmt::format("PRL_ASSUME_CORES must be a number from 1 to {}, not '{}'", CPU_SETSIZE, text));
  }
  return cores;
}

double memory_bytes() {
  struct sysinfo machine {};
  double bytes = std::numeric_limits<double>::infinity();
  if (sysinfo(&machine) == 0) bytes = static_cast<double>(machine.totalram + machine.totalswap) * machine.mem_unit;
  return std::min(bytes, control_group_bytes());
}

Machine describe_machine() {
  Machine machine;
  machine.cpu = cpu_model();
  machine.usable_cores = usable_cores(job_affinity());
  machine.physical_cores = physical_cores(job_affinity());
  machine.cores_of_process = physical_cores(process_affinity());
  if (const int assumed = assumed_cores(); assumed > 0) {
    machine.real_cores = machine.usable_cores;
    machine.usable_cores = machine.physical_cores = machine.cores_of_process = assumed;
  }
  machine.cores_of_job = cores_of_job(machine.physical_cores);
  machine.caches = cache_sizes();
  machine.memory_bytes = static_cast<std::int64_t>(::sysconf(_SC_PHYS_PAGES)) * ::sysconf(_SC_PAGE_SIZE);
  if (const double limit = control_group_bytes(); limit < static_cast<double>(machine.memory_bytes)) {
    machine.memory_bytes = static_cast<std::int64_t>(limit);
  }
  utsname name{};
  if (::uname(&name) == 0) machine.kernel = std::string(name.sysname) + " " + name.release;
  machine.instruction_set = instruction_set_of_build();
  return machine;
}

}  // namespace prl
