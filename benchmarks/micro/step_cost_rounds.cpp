// Times A2C's rounds with a growing cost of a step, which shows from what cost rollout workers pay. These rows are part of
// training_round.
//
//   a2c/step_cost/MODE/workers:W/busy:T   the row a2c/round/MODE, with T of CPU time added to each step
//
// MODE is serial, threads, processes or mpi. A2C has short rounds, so a mode's cost for each round weighs much.
#include <string>

#include "benchmarks/micro/round_matrix.hpp"
#include "benchmarks/micro/support/timed_rounds.hpp"

namespace prl {

void register_step_cost_rounds() {
  for (const std::string cost : {"busy:0.1us", "busy:0.3us", "busy:1us", "busy:3us", "busy:10us", "busy:100us"}) {
    for (const auto collect :
         {CollectMode::kSerial, CollectMode::kThreads, CollectMode::kProcesses, CollectMode::kMpi}) {
      const int workers = collect == CollectMode::kSerial ? 1 : 2;
      const int ranks = collect == CollectMode::kMpi ? workers : 0;
      Settings options = options_of(find_cell("a2c", {.collect = collect}), workers);
      options.set("--step-cost", cost);
      const auto time_row = [options](benchmark::State& state) {
        time_rounds(state, configure(options), RoundCheck::kAgainstSerial);
      };
      register_workers("a2c/step_cost/" + name_of(collect), workers, ranks, "/" + cost, time_row);
    }
  }
}

}  // namespace prl
