// The control groups whose limits hold for a process, in version 2 or version 1 of Linux's interface.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace prl {

struct ControlGroup {
  std::filesystem::path folder;
  bool version_2 = true;
  std::filesystem::path accounting_folder;  // Version 1 may count the CPU time in a hierarchy of its own.

  // The CPU quota in cores, and the memory limit in bytes. Each is infinite where the group has none.
  double cores() const;
  double bytes() const;
  // The CPU time that all programs of the group have used, or 0 if the kernel does not tell.
  double used_seconds() const;
};

// The process's own groups for a controller such as "cpu", with their ancestors. `membership` is the text of its file
// /proc/PID/cgroup, and `root` is where control groups are mounted.
std::vector<ControlGroup> control_groups(std::string_view membership, const std::filesystem::path& root,
                                         const std::string& controller);

}  // namespace prl
