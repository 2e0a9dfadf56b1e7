// The time that other programs take, from a scripted /proc.
#include <unistd.h>

#include <cmath>
#include <filesystem>
#include <fstream>
#include <string>

#include "parallel/host/contention.hpp"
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
