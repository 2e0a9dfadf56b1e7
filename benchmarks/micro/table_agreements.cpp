// Workers that learn on tables of their own, or send what they have to who holds the table: every agreement on tables
// that `prl list` has beside the one table that all write, which is tabular_updates' subject.
//
//   tabular/AGREEMENT/PLACE/workers:W[/ranks:N]
//
// AGREEMENT, with _free behind it where nobody waits for others:
//   gossip           tables are mixed with the neighbours' on a ring
//   gossip_free      a table is averaged with one neighbour's, which is not asked
//   server           a server averages them
//   server_free      a server merges each at once
//   experience       a server learns from the transitions that the others draw
//   gradients_free   a server adds up single updates, computed from copies of its table
//
// PLACE: threads, processes, mpi. An iteration is 262,144 updates of a random table of 1,024 states and 8 actions, by
// transitions drawn from its model, with 64 updates of a worker between meetings or copies. `bytes` are what crosses
// for it. The clock is the team's own, from when all workers have started to when all have finished. MPI jobs that have
// more ranks than workers, which serve the table, say so.
#include <optional>
#include <string>

#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/mpi_harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "benchmarks/micro/support/strict_reporter.hpp"
#include "runner/tabular/tabular_run.hpp"

namespace prl {
namespace {

constexpr std::uint64_t kSteps = 262'144;
constexpr benchmark::IterationCount kMpiIterations = 4;
constexpr double kTableBytes = 1024 * 8 * sizeof(double);

TabularConfiguration configuration_of(TableAgreement agreement, Schedule schedule, CollectMode place, int workers) {
  TabularConfiguration c;
  c.environment = "RandomMdp-S1024-A8";
  c.collect = place;
  c.workers = workers;
  c.experience = Experience::kModel;
  c.agreement = agreement;
  c.schedule = schedule;
  c.local_updates = agreement == TableAgreement::kExperience ? 1 : 64;
  c.merge_rate = 0.5;
  c.setting.gamma = 0.95;
  return c;
}

bool exists(const TabularConfiguration& c) {
  try {
    validate(c);
    return true;
  } catch (const UsageError&) {
    return false;
  }
}

// An update reads the next state's row and changes a cell: two cache lines. In lock-step a worker waits for the others
// before a meeting and, where there is a server, for what came of it; what is merged in shared memory without waiting is
// read and written where it lies.
RequiredWork work_of(const TabularConfiguration& c, double bytes, double meetings) {
  const int cores = cores_at_work(c.workers);
  const int updating = c.agreement == TableAgreement::kExperience ? 1 : cores;
  RequiredWork work{.span_bytes = kTableBytes, .random_lines = 2.0 * kSteps / updating, .cores = cores};
  if (c.schedule == Schedule::kLockStep || c.collect == CollectMode::kMpi) {
    work.crossing_bytes = bytes / updating;
  } else {
    work.read_bytes = work.written_bytes = bytes / cores;
  }
  if (c.schedule == Schedule::kLockStep) work.hand_overs = (c.gossips() ? 1.0 : 2.0) * meetings;
  return work;
}

void learn(benchmark::State& state, TabularConfiguration c) {
  const auto iterations = static_cast<double>(state.max_iterations);
  c.steps = kSteps * static_cast<std::uint64_t>(state.max_iterations);
  c.look_every = c.steps;
  const std::atomic<bool> stop{false};
  const double cpu_seconds_before = process_cpu_seconds();
  const std::optional<TabularResult> result = run_tabular(
      c, stop, [](const TabularPoint&) {}, [](const TabularResult&) {});
  set_cpu_seconds(state, process_cpu_seconds() - cpu_seconds_before);
  // Ranks after 0 have none; what they report is not printed.
  while (state.KeepRunning()) state.SetIterationTime(result ? result->seconds / iterations : 1.0);
  if (!result) return;
  const double bytes = static_cast<double>(result->server_bytes) / iterations;
  const double meetings = c.agreement == TableAgreement::kExperience ? static_cast<double>(kSteps) / c.batch
                                                                     : static_cast<double>(result->merges) / iterations;
  set_rate(state, "updates/s", static_cast<double>(c.steps));
  state.counters["bytes"] = bytes;
  label_oversubscribed(state, c.workers);
  require(state, work_of(c, bytes, meetings));
}

void register_agreement(TableAgreement agreement, Schedule schedule) {
  const std::string name = "tabular/" + name_of(agreement) + (schedule == Schedule::kLockStep ? "" : "_free") + "/";
  for (const CollectMode place : {CollectMode::kThreads, CollectMode::kProcesses, CollectMode::kMpi}) {
    for (const int workers : {2, 4}) {
      const TabularConfiguration c = configuration_of(agreement, schedule, place, workers);
      if (!exists(c)) continue;
      const int ranks = workers + c.serving_ranks();
      const std::string full = name + name_of(place) + "/workers:" + std::to_string(workers) +
                               (ranks == workers ? "" : "/ranks:" + std::to_string(ranks));
      const auto function = [c](benchmark::State& state) { learn(state, c); };
      if (place == CollectMode::kMpi) {
        register_mpi(full, ranks, kMpiIterations, function);
      } else {
        register_local(full, function, Clock::kManual);
      }
    }
  }
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  using prl::Schedule;
  using prl::TableAgreement;
  for (const TableAgreement agreement :
       {TableAgreement::kGossip, TableAgreement::kServer, TableAgreement::kExperience, TableAgreement::kGradients}) {
    for (const Schedule schedule : {Schedule::kLockStep, Schedule::kFreeRunning}) {
      prl::register_agreement(agreement, schedule);
    }
  }
  return prl::run_benchmarks_of_ranks(argc, argv);
}
