#include "parallel/host/control_groups.hpp"

#include <fstream>
#include <limits>
#include <sstream>

namespace prl {
namespace {

constexpr double kUnlimited = std::numeric_limits<double>::infinity();

// The group's path within `mount` and those of its ancestors. A container sees its own group as `mount` itself.
std::vector<std::filesystem::path> paths_to_root(const std::filesystem::path& mount, const std::string& group) {
  std::vector<std::filesystem::path> paths(1);
  std::filesystem::path path = std::filesystem::path(group).relative_path();
  std::error_code ignored;
  if (!std::filesystem::exists(mount / path, ignored)) return paths;
  for (; !path.empty(); path = path.parent_path()) paths.push_back(path);
  return paths;
}

}  // namespace

// Both numbers are in microseconds. The quota is "max" (version 2) or -1 (version 1) where there is none.
double ControlGroup::cores() const {
  double quota = 0.0;
  double period = 0.0;
  if (version_2) {
    std::ifstream(folder / "cpu.max") >> quota >> period;
  } else {
    std::ifstream(folder / "cpu.cfs_quota_us") >> quota;
    std::ifstream(folder / "cpu.cfs_period_us") >> period;
  }
  return quota > 0.0 && period > 0.0 ? quota / period : kUnlimited;
}

double ControlGroup::bytes() const {
  double limit = 0.0;
  return std::ifstream(folder / (version_2 ? "memory.max" : "memory.limit_in_bytes")) >> limit ? limit : kUnlimited;
}

double ControlGroup::used_seconds() const {
  double used = 0.0;
  if (!version_2) return std::ifstream(accounting_folder / "cpuacct.usage") >> used ? 1e-9 * used : 0.0;
  std::ifstream stat(accounting_folder / "cpu.stat");
  for (std::string name; stat >> name >> used;) {
    if (name == "usage_usec") return 1e-6 * used;
  }
  return 0.0;
}

std::vector<ControlGroup> control_groups(std::string_view membership, const std::filesystem::path& root,
                                         const std::string& controller) {
  std::vector<ControlGroup> groups;
  std::istringstream lines{std::string(membership)};
  for (std::string line; std::getline(lines, line);) {  // hierarchy:controllers:path
    const std::size_t first = line.find(':');
    const std::size_t second = first == std::string::npos ? first : line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    const bool version_2 = controllers.empty();
    if (!version_2 && ("," + controllers + ",").find("," + controller + ",") == std::string::npos) continue;
    const std::filesystem::path mount = version_2 ? root : root / controller;
    const std::filesystem::path accounting = version_2 ? root : root / "cpuacct";
    for (const std::filesystem::path& path : paths_to_root(mount, line.substr(second + 1))) {
      groups.push_back({mount / path, version_2, accounting / path});
    }
  }
  return groups;
}

}  // namespace prl
