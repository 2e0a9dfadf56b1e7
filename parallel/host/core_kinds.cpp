#include "parallel/host/core_kinds.hpp"

#include <hwloc.h>
#include <sched.h>

#include <cstdlib>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace prl {

#if HWLOC_API_VERSION >= 0x00020400
namespace {

using KindTraits = std::map<std::string, std::string>;

// Many CPUs let their best cores boost a little higher than the rest, and hwloc then makes a kind of each frequency.
bool is_about_as_fast(const KindTraits& slower, const KindTraits& faster) {
  constexpr double kLeastRatio = 0.88;
  const auto both_have = [&](const char* name) { return slower.contains(name) && faster.contains(name); };
  if (both_have("CoreType") && slower.at("CoreType") != faster.at("CoreType")) return false;
  bool compared = false;
  for (const char* name : {"FrequencyMaxMHz", "FrequencyBaseMHz", "LinuxCapacity"}) {
    if (!both_have(name)) continue;
    const double speed = std::strtod(slower.at(name).c_str(), nullptr);
    const double best = std::strtod(faster.at(name).c_str(), nullptr);
    if (speed < kLeastRatio * best) return false;
    compared = true;
  }
  return compared;
}

// Some kernels report very different frequencies for the equal cores of these CPUs (hwloc's issue 690). hwloc itself
// ignores their kinds from version 2.13 on.
bool is_amd_before_zen_5(hwloc_topology* topology) {
  constexpr long kFamilyOfZen5 = 0x1a;
  hwloc_obj* package = hwloc_get_obj_by_type(topology, HWLOC_OBJ_PACKAGE, 0);
  if (package == nullptr) package = hwloc_get_root_obj(topology);
  const char* const vendor = hwloc_obj_get_info_by_name(package, "CPUVendor");
  const char* const family = hwloc_obj_get_info_by_name(package, "CPUFamilyNumber");
  if (vendor == nullptr || family == nullptr) return false;
  return std::string_view(vendor) == "AuthenticAMD" && std::strtol(family, nullptr, 10) < kFamilyOfZen5;
}

}  // namespace

std::vector<int> kinds_of_cpus(hwloc_topology* topology) {
  std::vector<int> kinds(CPU_SETSIZE);
  if (is_amd_before_zen_5(topology)) return kinds;
  const std::unique_ptr<hwloc_bitmap_s, void (*)(hwloc_bitmap_t)> cpus(hwloc_bitmap_alloc(), hwloc_bitmap_free);
  KindTraits fastest_of_kind;
  int kind = -1;
  // hwloc lists the slowest kind first.
  for (int index = hwloc_cpukinds_get_nr(topology, 0) - 1; index >= 0; --index) {
    int rank = -1;
    unsigned count = 0;
    hwloc_info_s* infos = nullptr;
    hwloc_cpukinds_get_info(topology, static_cast<unsigned>(index), cpus.get(), &rank, &count, &infos, 0);
    if (rank < 0) break;
    KindTraits traits;
    for (const hwloc_info_s& info : std::span(infos, count)) traits[info.name] = info.value;
    if (!is_about_as_fast(traits, fastest_of_kind)) {
      fastest_of_kind = traits;
      ++kind;
    }
    for (unsigned cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
      if (hwloc_bitmap_isset(cpus.get(), cpu) != 0) kinds[cpu] = kind;
    }
  }
  return kinds;
}
#else
std::vector<int> kinds_of_cpus(hwloc_topology* /*topology*/) { return std::vector<int>(CPU_SETSIZE); }
#endif

}  // namespace prl
