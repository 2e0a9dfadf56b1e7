// Measures how much time a run loses to other programs.
//
// Linux reports how long each thread has run, and how long it has waited for a core. A run with more threads than cores
// also waits for itself, so only as much waiting counts as other programs have used of the run's CPUs or its CPU quota.
#pragma once

#include <sched.h>

#include <algorithm>
#include <filesystem>
#include <limits>
#include <map>
#include <optional>
#include <vector>

#include "parallel/host/control_groups.hpp"

namespace prl {

// The seconds of threads are sums over all threads of the run on this host, with those of its Python interpreters.
struct Contention {
  double seconds = 0.0;  // of wall-clock time
  double running_seconds = 0.0;
  double lost_seconds = 0.0;
  double others_seconds = 0.0;        // the CPU time of other programs
  double waiting_seconds = 0.0;       // for a core, whoever had it
  double longest_lost_seconds = 0.0;  // of the one thread that waited longest in an interval
  // The cores that other programs left of the run's CPU quota. A total does not have it.
  double spare_quota = std::numeric_limits<double>::infinity();

  double wanted_seconds() const { return running_seconds + lost_seconds; }
  // The lost share of the time in which the threads wanted a core, or of the wall-clock time if they mostly slept.
  double lost_share() const { return lost_seconds > 0.0 ? lost_seconds / std::max(wanted_seconds(), seconds) : 0.0; }
  // The share of the wall-clock time that the slowest thread lost. Synchronous threads all wait for that one.
  double largest_lost_share() const { return seconds > 0.0 ? std::min(1.0, longest_lost_seconds / seconds) : 0.0; }
};

// The process that has started this host's MPI ranks, which may each run within a wrapper such as a shell.
int launcher_of_this_rank();

class ContentionWatch {
 public:
  // The run is the process `root` with its descendants.
  explicit ContentionWatch(int root, std::filesystem::path proc = "/proc",
                           std::filesystem::path cgroups = "/sys/fs/cgroup");

  // Returns the interval since the last reading, a few times in a second. Other calls return nothing, as all do where
  // the kernel does not report these times.
  std::optional<Contention> read_if_due(double now, const cpu_set_t& cpus);

  const Contention& total() const { return total_; }

 private:
  struct Reading {
    double moment = 0.0;
    double busy_seconds = 0.0;  // of the run's CPUs, from an arbitrary origin
    double nice_seconds = 0.0;  // of programs with a lower priority, which busy_seconds omits
    double running_seconds = 0.0;
    std::map<int, double> waiting_seconds;  // by thread
    std::vector<double> quota_seconds;      // what each of quotas_ has used
  };

  void find_quotas();
  void read_cpus(const cpu_set_t& cpus, Reading& reading) const;
  void list_processes();
  bool belongs_to_run(int process) const;
  Reading read(double now, const cpu_set_t& cpus);
  Contention since(const Reading& before) const;

  int root_;
  std::filesystem::path proc_;
  std::filesystem::path cgroups_;
  std::vector<ControlGroup> quotas_;  // the run's groups that have a CPU quota
  std::map<int, int> parents_;        // of all processes of the host
  std::optional<double> due_;
  Reading last_;
  Contention total_;
};

}  // namespace prl
