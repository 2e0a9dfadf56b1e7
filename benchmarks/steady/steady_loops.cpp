// Counts what the hot loops do once they are warm, none of which depends on how busy the machine is:
//
//   allocations      requests for memory by all threads, over all counted iterations
//   instructions     of one iteration, where the processor counts them; null elsewhere and for loops of several threads
//
// Prints one JSON document. Instructions are the mean over the counted iterations, so the numbers that a loop draws
// matter, and not who else runs: the iterations are always the same ones.
//
// Started by mpirun, two ranks count the loops of MPI instead, all ranks' allocations together.
//
// With --callgrind it runs each serial loop once inside prl_counted_iteration, where Valgrind counts, and prints its name.
//
// usage: [mpirun -n 2] steady_loops [--iterations N]
//        steady_loops --callgrind
#include <algorithm>
#include <cstdio>
#include <exception>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

#include "benchmarks/steady/allocation_count.hpp"
#include "benchmarks/steady/instruction_count.hpp"
#include "benchmarks/steady/rank_collecting.hpp"
#include "benchmarks/steady/steady_loop.hpp"
#include "build_info.hpp"
#include "parallel/transport/mpi/mpi_error.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"

// benchmarks/regress/callgrind.py names this function to Valgrind.
extern "C" void prl_counted_iteration(const prl::SteadyLoop* loop) { loop->once(); }

namespace prl {
namespace {

void run_iterations(const SteadyLoop& loop, int iterations) {
  for (int i = 0; i < iterations; ++i) loop.once();
}

std::vector<SteadyLoop> joined(std::initializer_list<std::vector<SteadyLoop>> lists) {
  std::vector<SteadyLoop> all;
  for (const std::vector<SteadyLoop>& loops : lists) all.insert(all.end(), loops.begin(), loops.end());
  return all;
}

void run_for_callgrind() {
  // Volatile, so that the compiler can neither inline the call nor make it to a renamed copy.
  const volatile auto counted_iteration = &prl_counted_iteration;
  for (const SteadyLoop& loop : joined({serial_loops(), learning_loops(Updates::kBrief)})) {
    loop.once();
    counted_iteration(&loop);
    std::fprintf(stderr, "counted %s\n", loop.name.c_str());
  }
}

std::vector<SteadyLoop> loops_of_this_process() {
  return joined({serial_loops(), learning_loops(Updates::kWhole), thread_loops()});
}

struct Counted {
  long allocations = 0;
  std::optional<std::uint64_t> instructions;
};

Counted count_once(const SteadyLoop& loop, int iterations, const InstructionCounter& counter) {
  const long allocations_before = allocations();
  const CounterReading before = counter.reading();
  count_allocations(true);
  run_iterations(loop, iterations);
  count_allocations(false);
  return {allocations() - allocations_before, instructions_between(before, counter.reading())};
}

// All ranks' together, where there are several: they have to agree on counting again.
long added_up(long allocations, const std::optional<MpiSession>& session) {
  if (session) {
    check_mpi(MPI_Allreduce(MPI_IN_PLACE, &allocations, 1, MPI_LONG, MPI_SUM, session->communicator()),
              "add up counts");
  }
  return allocations;
}

nlohmann::json count(const SteadyLoop& loop, int iterations, const InstructionCounter& counter,
                     const std::optional<MpiSession>& session) {
  // Twice as many before: buffers that grow with what is random have then mostly seen their largest.
  run_iterations(loop, 2 * iterations);
  Counted counted = count_once(loop, iterations, counter);
  counted.allocations = added_up(counted.allocations, session);
  // Threads of other loops may still be starting on a busy machine, and ask for memory. A loop that does asks every time.
  constexpr int kMostRecounts = 4;
  for (int again = 0; again < kMostRecounts && counted.allocations > 0; ++again) {
    const long counted_again = added_up(count_once(loop, iterations, counter).allocations, session);
    counted.allocations = std::min(counted.allocations, counted_again);
  }
  nlohmann::json line{{"name", loop.name}, {"allocations", counted.allocations}};
  if (counted.instructions && !loop.several_threads) {
    line["instructions"] = static_cast<double>(*counted.instructions) / iterations;
  } else {
    line["instructions"] = nullptr;
  }
  return line;
}

// One word for one other program: a parser's headers would take longer to compile than the rest of this file.
int parse_iterations(std::span<char* const> words) {
  if (words.size() == 1) return 16;
  if (words.size() != 3 || std::string(words[1]) != "--iterations" || std::stoi(words[2]) < 1) {
    throw std::invalid_argument("unknown options: give --iterations N, at least 1, or --callgrind, or nothing");
  }
  return std::stoi(words[2]);
}

void run(int iterations) {
  std::optional<MpiSession> session;
  if (launched_by_mpi()) session.emplace();
  if (session && session->size() != 2) throw std::invalid_argument("the MPI loops need two ranks: use mpirun -n 2");
  const InstructionCounter counter;
  std::string why_no_instructions = counter.reason();
  nlohmann::json loops = nlohmann::json::array();
  for (const SteadyLoop& loop : session ? rank_loops(*session) : loops_of_this_process()) {
    loops.push_back(count(loop, iterations, counter, session));
    if (counter.available() && !loop.several_threads && loops.back()["instructions"].is_null()) {
      why_no_instructions = "the processor's counter ran only part of the time, as on a CPU with two kinds of core";
    }
  }
  if (session) {
    for (const Broadcast broadcast : {Broadcast::kToRanks, Broadcast::kToHosts}) {
      const char* const name = broadcast == Broadcast::kToRanks ? "collect/ppo/mpi" : "collect/ppo/mpi_hosts";
      const long collecting = added_up(allocations_while_collecting(*session, broadcast, iterations), session);
      loops.push_back({{"name", name}, {"allocations", collecting}, {"instructions", nullptr}});
    }
    if (session->rank() > 0) return;
  }
  const nlohmann::json document{{"schema_version", 1},
                                {"kind", "steady loops"},
                                {"iterations", iterations},
                                {"commit", PRL_BUILD_COMMIT},
                                {"compiler", PRL_BUILD_COMPILER},
                                {"flags", PRL_BUILD_FLAGS},
                                {"why_no_instructions", why_no_instructions},
                                {"loops", loops}};
  std::puts(document.dump(1).c_str());
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  try {
    if (argc == 2 && std::string(argv[1]) == "--callgrind") {
      prl::run_for_callgrind();
      return 0;
    }
    prl::run(prl::parse_iterations({argv, static_cast<std::size_t>(argc)}));
    return 0;
  } catch (const std::exception& error) {
    std::fprintf(stderr, "steady_loops: %s\n", error.what());
    return 1;
  }
}
