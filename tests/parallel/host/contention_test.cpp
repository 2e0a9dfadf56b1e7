// The time that other programs take, from a scripted /proc.
#include <sys/resource.h>
#include <unistd.h>

#include <cmath>
#include <filesystem>
#include <fstream>
#include <numeric>
#include <string>
#include <vector>

#include "parallel/host/contention.hpp"
#include "parallel/schedule/thread_tuner.hpp"
#include "tests/support/catch2.hpp"

using namespace prl;

namespace {

long ticks(double seconds) { return std::lround(seconds * static_cast<double>(sysconf(_SC_CLK_TCK))); }

void write_process(const std::filesystem::path& proc, int id, int parent, double running, double waiting) {
  const std::filesystem::path folder = proc / std::to_string(id);
  const std::filesystem::path task = folder / "task" / std::to_string(id);
  std::filesystem::create_directories(task);
  std::ofstream(folder / "stat") << id << " (odd) name) R " << parent << " 1 1 0 -1 9 9 9 9 9 " << ticks(running)
                                 << " 0 0 0 20\n";
  std::ofstream(task / "schedstat") << std::lround(1e9 * running) << ' ' << std::lround(1e9 * waiting) << " 1\n";
}

// A run and its child each run and wait for these shares of the time, on the first two of three CPUs.
Contention watched(double running, double waiting, double idle) {
  const auto proc = std::filesystem::temp_directory_path() / ("prl-proc-" + std::to_string(getpid()));
  cpu_set_t cpus{};
  CPU_SET(0, &cpus);
  CPU_SET(1, &cpus);
  ContentionWatch watch(10, proc);
  for (const double now : {1.0, 2.0, 3.0, 4.0}) {
    write_process(proc, 10, 1, running * now, waiting * now);
    write_process(proc, 11, 10, running * now, waiting * now);
    write_process(proc, 20, 1, now, now);
    std::ofstream(proc / "stat") << "cpu 0\ncpu0 0 0 0 " << ticks(idle * now) << " 0 0 0 0\n"
                                 << "cpu1 0 0 0 0 0 0 0 0\ncpu2 0 0 0 0 0 0 0 0\nintr 0\n";
    watch.read_if_due(now, cpus);
  }
  std::filesystem::remove_all(proc);
  return watch.total();
}

// Each thread of a run has a CPU of its own. The numbers are shares of the time.
struct Machine {
  int cpus = 0;
  int threads = 0;
  int waiting_threads = 0;
  double waiting = 0.5;
  double nice = 0.0;      // what programs with a nice value use of each waiting thread's CPU and of each spare CPU
  int quota_version = 0;  // The run's parent group then has a quota of as many cores as the run has threads.
  double others_in_quota = 0.0;  // in cores, on CPUs that the run may not use

  double running() const { return threads - waiting_threads * waiting; }
};

void write_quota(const std::filesystem::path& root, const Machine& machine, double now) {
  const double used = now * (machine.running() + machine.others_in_quota);
  for (const char* group : {"pod/run", "cpu/pod/run", "cpuacct/pod/run"}) {
    std::filesystem::create_directories(root / "cgroup" / group);
  }
  if (machine.quota_version == 2) {
    std::ofstream(root / "10/cgroup") << "0::/pod/run\n";
    std::ofstream(root / "cgroup/pod/run/cpu.max") << "max 100000\n";
    std::ofstream(root / "cgroup/pod/cpu.max") << machine.threads * 100000 << " 100000\n";
    std::ofstream(root / "cgroup/pod/cpu.stat") << "usage_usec " << std::lround(1e6 * used) << "\nuser_usec 1\n";
  } else {
    std::ofstream(root / "10/cgroup") << "4:cpu,cpuacct:/pod/run\n0::/\n";
    std::ofstream(root / "cgroup/cpu/pod/cpu.cfs_quota_us") << machine.threads * 100000 << '\n';
    std::ofstream(root / "cgroup/cpu/pod/cpu.cfs_period_us") << "100000\n";
    std::ofstream(root / "cgroup/cpuacct/pod/cpuacct.usage") << std::lround(1e9 * used) << '\n';
  }
}

void write_machine(const std::filesystem::path& proc, const Machine& machine, double now) {
  write_process(proc, 10, 1, machine.running() * now, 0.0);
  for (int thread = 0; thread < machine.threads; ++thread) {
    const std::filesystem::path task = proc / "10/task" / std::to_string(10 + thread);
    const double waited = thread < machine.waiting_threads ? machine.waiting * now : 0.0;
    std::filesystem::create_directories(task);
    std::ofstream(task / "schedstat") << std::lround(1e9 * (now - waited)) << ' ' << std::lround(1e9 * waited)
                                      << " 1\n";
  }
  if (machine.quota_version > 0) write_quota(proc, machine, now);
  std::ofstream stat(proc / "stat");
  stat << "cpu 0\n";
  for (int cpu = 0; cpu < machine.cpus; ++cpu) {
    const bool waits = cpu < machine.waiting_threads;
    const bool spare = cpu >= machine.threads;
    const double nice = waits || spare ? machine.nice : 0.0;
    // A throttled thread leaves its CPU idle.
    const double throttled = waits && machine.quota_version > 0 ? machine.waiting : 0.0;
    const double idle = spare ? 1.0 - nice : throttled;
    stat << "cpu" << cpu << " 0 " << ticks(nice * now) << " 0 " << ticks(idle * now) << " 0 0 0 0\n";
  }
}

struct Verdict {
  Contention total;
  int kept_threads = 0;  // by --workers auto
};

Verdict verdict_on(const Machine& machine) {
  const auto proc = std::filesystem::temp_directory_path() / ("prl-proc-" + std::to_string(getpid()));
  cpu_set_t cpus{};
  // As under lxcfs, the CPUs have other numbers than in /proc/stat.
  for (int cpu = 1; cpu <= machine.cpus; ++cpu) CPU_SET(static_cast<std::size_t>(cpu), &cpus);
  std::vector<int> counts(static_cast<std::size_t>(machine.threads));
  std::iota(counts.begin(), counts.end(), 1);
  ThreadTuner tuner(counts, counts);
  ContentionWatch watch(10, proc, proc / "cgroup");
  for (const double now : {2.0, 4.0, 6.0}) {
    write_machine(proc, machine, now);
    if (const auto interval = watch.read_if_due(now, cpus)) tuner.add_contention(*interval, machine.cpus);
  }
  std::filesystem::remove_all(proc);
  return {watch.total(), tuner.threads().cores()};
}

}  // namespace

TEST_CASE("waiting counts as lost as far as other programs had the run's CPUs") {
  const Contention crowded = watched(0.75, 0.25, 0.0);
  CHECK(std::abs(crowded.lost_share() - 0.25) < 1e-6);
  CHECK(std::abs(crowded.others_seconds / crowded.seconds - 0.5) < 1e-6);
  // Steps that block are not lost time.
  CHECK(std::abs(watched(0.01, 0.1, 0.0).lost_share() - 0.2) < 1e-6);
  // These threads wait for each other on one CPU, while the other is idle.
  CHECK(watched(0.5, 0.5, 1.0).lost_share() < 1e-6);
  // Here another program has a CPU that the run does not want.
  CHECK(watched(0.5, 0.0, 0.0).lost_share() == 0.0);
}

TEST_CASE("one busy neighbour is noticed among any number of threads") {
  for (const int cores : {2, 8, 64}) {
    const Verdict verdict = verdict_on({.cpus = cores, .threads = cores, .waiting_threads = 1});
    CHECK(std::abs(verdict.total.largest_lost_share() - 0.5) < 1e-6);
    CHECK(std::abs(verdict.total.lost_share() - 0.5 / cores) < 1e-6);
    CHECK(verdict.kept_threads == cores - 1);
    CHECK(verdict_on({.cpus = cores, .threads = cores}).kept_threads == cores);
  }
  // Threads that wait for each other have lost nothing.
  CHECK(watched(0.5, 0.5, 1.0).largest_lost_share() < 1e-6);
}

TEST_CASE("programs with a nice value count as far as the run waited") {
  const Verdict crowded = verdict_on({.cpus = 16, .threads = 16, .waiting_threads = 16, .nice = 0.5});
  CHECK(std::abs(crowded.total.lost_share() - 0.5) < 1e-6);
  CHECK(crowded.kept_threads == 8);
  // A run that has a nice value itself outranks nobody.
  if (getpriority(PRIO_PROCESS, 0) > 0) return;
  const Verdict beside = verdict_on({.cpus = 16, .threads = 8, .nice = 1.0});
  CHECK(beside.total.others_seconds < 1e-6);
  CHECK(beside.kept_threads == 8);
}

TEST_CASE("two runs divide a CPU quota that they share") {
  for (const int version : {1, 2}) {
    CAPTURE(version);
    const Verdict shared =
        verdict_on({.cpus = 64, .threads = 4, .waiting_threads = 4, .quota_version = version, .others_in_quota = 2.0});
    CHECK(std::abs(shared.total.lost_share() - 0.5) < 1e-6);
    CHECK(shared.kept_threads == 2);
    const Verdict alone = verdict_on({.cpus = 64, .threads = 4, .waiting_threads = 4, .quota_version = version});
    CHECK(alone.total.lost_share() < 1e-6);
    CHECK(alone.kept_threads == 4);
  }
}
