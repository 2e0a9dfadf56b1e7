#include "parallel/host/contention.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

namespace prl {
namespace {

// /proc/stat counts in steps of 10 ms. The other two terms keep a reading's cost near a thousandth of the time.
constexpr double kShortestIntervalSeconds = 0.25;
constexpr double kIntervalSecondsPerThread = 0.01;
constexpr double kIntervalSecondsPerProcess = 0.0005;
// A group that uses less of its CPU quota is taken not to be throttled.
constexpr double kUsedShareOfThrottling = 0.8;

std::vector<int> numbered_entries(const std::filesystem::path& folder) {
  std::vector<int> numbers;
  std::error_code error;
  std::filesystem::directory_iterator entry(folder, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    const long number = std::strtol(entry->path().filename().c_str(), nullptr, 10);
    if (number > 0) numbers.push_back(static_cast<int>(number));
  }
  return numbers;
}

struct ProcessStat {
  int parent = 0;
  double cpu_seconds = 0.0;  // with the threads and children that have ended
};

ProcessStat read_process_stat(const std::filesystem::path& folder) {
  std::string text;
  std::getline(std::ifstream(folder / "stat"), text, '\0');
  // The program's name stands in parentheses, and may contain any character.
  std::istringstream fields(text.substr(text.rfind(')') + 1));
  ProcessStat stat;
  char state = 0;
  fields >> state >> stat.parent;
  // These are the numbers of the fields utime and cstime in proc(5).
  constexpr int kFirstTime = 14;
  constexpr int kLastTime = 17;
  double ticks = 0.0;
  for (int field = 5; field <= kLastTime && fields >> ticks; ++field) {
    if (field >= kFirstTime) stat.cpu_seconds += ticks / static_cast<double>(sysconf(_SC_CLK_TCK));
  }
  return stat;
}

bool has_mpi_rank(const std::filesystem::path& folder) {
  std::ifstream variables(folder / "environ");
  for (std::string variable; std::getline(variables, variable, '\0');) {
    if (variable.starts_with("PMIX_RANK=") || variable.starts_with("PMI_RANK=")) return true;
  }
  return false;
}

// Whether each of the `listed` lines of /proc/stat is one of `cpus`, or nothing if the lines' own numbers tell. lxcfs
// lists only a container's CPUs, which are those of its first process, and numbers them from 0.
std::vector<bool> own_lines(const cpu_set_t& cpus, std::size_t listed) {
  std::vector<bool> own;
  cpu_set_t container{};
  sched_getaffinity(1, sizeof container, &container);
  if (std::cmp_greater_equal(CPU_COUNT(&cpus), listed)) container = cpus;
  CPU_OR(&container, &container, &cpus);
  for (std::size_t cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
    if (CPU_ISSET(cpu, &container)) own.push_back(CPU_ISSET(cpu, &cpus));
  }
  if (own.size() < listed) own.clear();
  return own;
}

}  // namespace

int launcher_of_this_rank() {
  for (int process = getppid();;) {
    const std::filesystem::path folder = "/proc/" + std::to_string(process);
    if (!has_mpi_rank(folder)) return process;
    process = read_process_stat(folder).parent;
  }
}

ContentionWatch::ContentionWatch(int root, std::filesystem::path proc, std::filesystem::path cgroups)
    : root_(root), proc_(std::move(proc)), cgroups_(std::move(cgroups)) {}

void ContentionWatch::find_quotas() {
  std::string membership;
  std::getline(std::ifstream(proc_ / std::to_string(root_) / "cgroup"), membership, '\0');
  quotas_ = control_groups(membership, cgroups_, "cpu");
  std::erase_if(quotas_, [](const ControlGroup& group) { return std::isinf(group.cores()); });
}

// The kernel measures idle time exactly, but only samples busy time. So the busy time is taken to be the remainder.
void ContentionWatch::read_cpus(const cpu_set_t& cpus, Reading& reading) const {
  const bool outranks_nice = getpriority(PRIO_PROCESS, 0) <= 0;
  const auto ticks_per_second = static_cast<double>(sysconf(_SC_CLK_TCK));
  std::ifstream stat(proc_ / "stat");
  std::string line;
  std::getline(stat, line);  // The first line is the sum of the others.
  std::vector<std::string> lines;
  while (std::getline(stat, line) && line.starts_with("cpu")) lines.push_back(line.substr(3));
  const std::vector<bool> own = own_lines(cpus, lines.size());
  for (std::size_t place = 0; place < lines.size(); ++place) {
    std::istringstream fields(lines[place]);
    std::size_t cpu = 0;
    fields >> cpu;
    if (own.empty() ? cpu >= CPU_SETSIZE || !CPU_ISSET(cpu, &cpus) : !own[place]) continue;
    std::array<double, 8> ticks{};
    for (double& count : ticks) fields >> count;
    const auto [user, nice, system, idle, io_wait, irq, soft_irq, stolen] = ticks;
    const double outranked = outranks_nice ? nice : 0.0;
    reading.busy_seconds += reading.moment - (idle + io_wait + stolen + outranked) / ticks_per_second;
    reading.nice_seconds += outranked / ticks_per_second;
  }
}

// Not every kernel lists a process's children, so each new process is asked for its parent.
void ContentionWatch::list_processes() {
  std::map<int, int> parents;
  for (const int process : numbered_entries(proc_)) {
    const bool known = parents_.contains(process);
    parents[process] = known ? parents_.at(process) : read_process_stat(proc_ / std::to_string(process)).parent;
  }
  parents_ = std::move(parents);
}

bool ContentionWatch::belongs_to_run(int process) const {
  // The remembered parents could form a circle once a process id has been used again.
  constexpr int kMostGenerations = 16;
  for (int generation = 0; generation < kMostGenerations && parents_.contains(process); ++generation) {
    if (process == root_) return true;
    process = parents_.at(process);
  }
  return false;
}

ContentionWatch::Reading ContentionWatch::read(double now, const cpu_set_t& cpus) {
  if (parents_.empty()) find_quotas();
  Reading reading;
  reading.moment = now;
  read_cpus(cpus, reading);
  for (const ControlGroup& group : quotas_) reading.quota_seconds.push_back(group.used_seconds());
  list_processes();
  for (const auto& [process, parent] : parents_) {
    if (!belongs_to_run(process)) continue;
    reading.running_seconds += read_process_stat(proc_ / std::to_string(process)).cpu_seconds;
    const std::filesystem::path tasks = proc_ / std::to_string(process) / "task";
    for (const int thread : numbered_entries(tasks)) {
      double running = 0.0;
      double waiting = 0.0;
      std::ifstream(tasks / std::to_string(thread) / "schedstat") >> running >> waiting;
      if (running > 0.0) reading.waiting_seconds[thread] = 1e-9 * waiting;
    }
  }
  return reading;
}

Contention ContentionWatch::since(const Reading& before) const {
  Contention interval{last_.moment - before.moment, last_.running_seconds - before.running_seconds};
  double longest_wait = 0.0;
  for (const auto& [thread, waited] : last_.waiting_seconds) {
    const double wait = waited - (before.waiting_seconds.contains(thread) ? before.waiting_seconds.at(thread) : 0.0);
    interval.waiting_seconds += wait;
    longest_wait = std::max(longest_wait, wait);
  }
  interval.others_seconds = std::max(0.0, last_.busy_seconds - before.busy_seconds - interval.running_seconds);
  // Programs with a nice value give way only within their own control group, and only partly (sched(7)).
  interval.others_seconds += std::min(last_.nice_seconds - before.nice_seconds, interval.waiting_seconds);

  // A quota throttles all programs of its group together, whichever CPUs they use.
  double rivals_seconds = interval.others_seconds;
  for (std::size_t group = 0; group < quotas_.size(); ++group) {
    const double cores = quotas_[group].cores();
    const double used = last_.quota_seconds[group] - before.quota_seconds[group];
    const double of_others = std::max(0.0, used - interval.running_seconds);
    interval.spare_quota = std::min(interval.spare_quota, cores - of_others / interval.seconds);
    const bool throttles = used >= kUsedShareOfThrottling * cores * interval.seconds;
    if (throttles) rivals_seconds = std::max(rivals_seconds, of_others);
  }
  interval.lost_seconds = std::min(interval.waiting_seconds, rivals_seconds);
  if (interval.lost_seconds > 0.0) {
    interval.longest_lost_seconds = longest_wait * interval.lost_seconds / interval.waiting_seconds;
  }
  return interval;
}

std::optional<Contention> ContentionWatch::read_if_due(double now, const cpu_set_t& cpus) {
  // The first reading costs most, and very short runs are spared it.
  if (!due_) due_ = now + kShortestIntervalSeconds;
  if (now < *due_) return std::nullopt;
  const Reading before = std::exchange(last_, read(now, cpus));
  const auto threads = static_cast<double>(last_.waiting_seconds.size());
  const auto processes = static_cast<double>(parents_.size());
  due_ = now + kShortestIntervalSeconds + kIntervalSecondsPerThread * threads + kIntervalSecondsPerProcess * processes;
  // A process that has ended without being awaited has taken its CPU time with it.
  if (before.waiting_seconds.empty() || last_.running_seconds < before.running_seconds) return std::nullopt;

  const Contention interval = since(before);
  total_.seconds += interval.seconds;
  total_.running_seconds += interval.running_seconds;
  total_.lost_seconds += interval.lost_seconds;
  total_.others_seconds += interval.others_seconds;
  total_.waiting_seconds += interval.waiting_seconds;
  total_.longest_lost_seconds += interval.longest_lost_seconds;
  return interval;
}

}  // namespace prl
