#include "benchmarks/micro/support/mpi_harness.hpp"

#include <regex.h>

#include <algorithm>
#include <array>
#include <iostream>
#include <optional>
#include <vector>

#include "benchmarks/micro/support/flags.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/silent_reporter.hpp"
#include "parallel/transport/core_choice.hpp"
#include "parallel/transport/mpi/mpi_error.hpp"
#include "runner/launch/mpi_launch.hpp"
#include "runner/process/turns.hpp"

namespace prl {
namespace {

struct Row {
  std::string name;
  int ranks;  // 0 for a row of one process
  BenchmarkFunction function;
};

// The rows that this MPI job can run, in the same order on every rank.
std::vector<Row>& rows_of_job() {
  static std::vector<Row> rows;
  return rows;
}

// The rows that need another number of ranks than this job has.
std::vector<Row>& other_rows() {
  static std::vector<Row> rows;
  return rows;
}

// What rank 0 asks of the others. Without iterations it means that the job is done.
struct Order {
  std::size_t row = 0;
  benchmark::IterationCount iterations = 0;
};

Order broadcast(Order order) {
  check_mpi(MPI_Bcast(&order, sizeof(order), MPI_BYTE, 0, MPI_COMM_WORLD), "announce the next benchmark");
  return order;
}

void run_on_this_rank(const Row& row, benchmark::State& state) try {
  row.function(state);
  int failed = state.error_occurred() ? 1 : 0;
  check_mpi(MPI_Allreduce(MPI_IN_PLACE, &failed, 1, MPI_INT, MPI_MAX, MPI_COMM_WORLD), "end a benchmark");
  if (failed != 0 && !state.error_occurred()) state.SkipWithError("the benchmark failed on another rank");
} catch (const std::exception& error) {
  // The other ranks may be waiting for this one.
  std::cerr << "prl: " << row.name << ", rank " << launched_rank() << ": " << error.what() << '\n';
  MPI_Abort(MPI_COMM_WORLD, 1);
}

// Only the library can make a State, so each order becomes a benchmark that runs once.
void follow_orders(char* program) {
  // These override the BENCHMARK_* variables.
  std::string no_file = "--benchmark_out=";
  std::string no_warm_up = "--benchmark_min_warmup_time=0";
  std::string min_time = min_time_flag({});
  std::array arguments = {program, no_file.data(), no_warm_up.data(), min_time.data()};
  int count = static_cast<int>(arguments.size());
  benchmark::Initialize(&count, arguments.data());
  SilentReporter reporter;
  for (Order order = broadcast({}); order.iterations > 0; order = broadcast({})) {
    const Row& row = rows_of_job().at(order.row);
    const auto run = [&row](benchmark::State& state) { run_on_this_rank(row, state); };
    benchmark::ClearRegisteredBenchmarks();
    benchmark::RegisterBenchmark(row.name.c_str(), run)->Iterations(order.iterations)->Repetitions(1)->UseManualTime();
    benchmark::RunSpecifiedBenchmarks(&reporter, ".");
  }
}

// The names that the library will select, which have to be known before MPI starts.
std::vector<std::string> selected_names(std::string filter) {
  if (filter == "all") filter.clear();
  const bool negated = filter.starts_with('-');
  if (negated) filter.erase(0, 1);
  regex_t pattern;
  if (::regcomp(&pattern, filter.c_str(), REG_EXTENDED | REG_NOSUB) != 0) return {};
  std::vector<std::string> names;
  for (const Row& row : rows_of_job()) {
    const std::string name = row.name + "/manual_time";
    const bool matches = ::regexec(&pattern, name.c_str(), 0, nullptr, 0) == 0;
    if (matches != negated) names.push_back(name);
  }
  ::regfree(&pattern);
  return names;
}

// Only asynchronous gossip needs MPI_THREAD_MULTIPLE, which makes every MPI call take locks.
RankThreads threads_needed(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (name.find("gossip_free") != std::string::npos) return RankThreads::kTogether;
  }
  return RankThreads::kInTurn;
}

void register_as_not_run(const std::string& name, int ranks) {
  const std::string hint =
      ranks == 0 ? "start this row without mpirun" : "runs under mpirun -n " + std::to_string(ranks);
  benchmark::RegisterBenchmark(name.c_str(), [hint](benchmark::State& state) { skip_as_not_run(state, hint); });
}

BenchmarkFunction guarded(const BenchmarkFunction& function) {
  return [function](benchmark::State& state) {
    try {
      await_turn_of_benchmark(Rounds::kRemain);
      function(state);
    } catch (const std::exception& error) {
      state.SkipWithError(error.what());
    }
  };
}

int run_benchmarks_in_turns(int argc, char** argv) {
  const int status = run_benchmarks(argc, argv);
  await_turn_of_benchmark(Rounds::kFinished);
  return status;
}

}  // namespace

void register_local(const std::string& name, const BenchmarkFunction& function, Clock clock) {
  if (launched_ranks() != 0) {
    const char* ending = clock == Clock::kManual ? "/manual_time" : "/real_time";
    return other_rows().push_back({name + ending, 0, function});
  }
  auto* registered = benchmark::RegisterBenchmark(name.c_str(), guarded(function));
  clock == Clock::kManual ? registered->UseManualTime() : registered->UseRealTime();
}

void register_mpi(const std::string& name, int ranks, benchmark::IterationCount iterations,
                  const BenchmarkFunction& function) {
  if (launched_ranks() == 0) return register_as_not_run(name, ranks);
  if (launched_ranks() != ranks) return other_rows().push_back({name, ranks, function});
  const Row row{name + "/iterations:" + std::to_string(iterations), ranks, function};
  const auto lead = [row, index = rows_of_job().size()](benchmark::State& state) {
    await_turn_of_benchmark(Rounds::kRemain);
    broadcast({index, state.max_iterations});
    run_on_this_rank(row, state);
  };
  rows_of_job().push_back(row);
  benchmark::RegisterBenchmark(row.name.c_str(), lead)->UseManualTime();
}

bool can_start_mpi(benchmark::State& state) {
  int finalised = 0;
  MPI_Finalized(&finalised);
  if (finalised != 0) {
    state.SkipWithError("MPI can start only once in a process: choose one such row with --benchmark_filter");
  }
  return finalised == 0;
}

int run_benchmarks_of_ranks(int argc, char** argv) {
  if (launched_ranks() == 0) return run_benchmarks_in_turns(argc, argv);
  const std::vector<std::string> arguments(argv, argv + argc);
  if (std::ranges::find(arguments, "--help") != arguments.end()) return run_benchmarks(argc, argv);
  const std::vector<std::string> selected = selected_names(benchmark_flag(arguments, "filter"));
  if (selected.empty()) {
    for (const Row& row : other_rows()) register_as_not_run(row.name, row.ranks);
  }
  choose_cores_of_program();
  int initialised = 0;
  MPI_Initialized(&initialised);
  std::optional<MpiSession> session;
  if (initialised == 0) session.emplace(std::nullopt, threads_needed(selected));
  if (!is_first_rank()) {
    follow_orders(argv[0]);
    return 0;
  }
  const int status = run_benchmarks_in_turns(argc, argv);
  broadcast({});
  return status;
}

void measure_ranks(benchmark::State& state, const MpiSession& session, benchmark::IterationCount batch,
                   const std::function<void(benchmark::IterationCount)>& run) {
  for (benchmark::IterationCount left = state.max_iterations;; left -= batch) {
    const auto count = std::clamp<benchmark::IterationCount>(left, 1, batch);
    if (!state.KeepRunningBatch(count)) break;
    check_mpi(MPI_Barrier(session.communicator()), "begin together");
    const double start_seconds = monotonic_seconds();
    run(count);
    double seconds = monotonic_seconds() - start_seconds;
    check_mpi(MPI_Allreduce(MPI_IN_PLACE, &seconds, 1, MPI_DOUBLE, MPI_MAX, session.communicator()),
              "find the slowest rank");
    state.SetIterationTime(seconds);
  }
}

}  // namespace prl
