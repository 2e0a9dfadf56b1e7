// All that the runner knows of a parallel mode. Validation, memory, checkpoints, records, `prl list` and the launch read
// it. The table that fills it is launch/mode_table.cpp, which lies in a higher layer because it names the factories.
//
// A descriptor belongs to one configuration, which need not be valid. A run keeps its own as RunConfiguration::mode.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace prl {

struct TrainerInputs;
class MpiSession;
class Trainer;
struct RunConfiguration;

// What worker 0 does with the trainer. Other workers never call it.
using LearnerMain = std::function<void(Trainer&)>;

struct ModeDescriptor {
  std::string_view name;  // the title of its row in `prl list`

  // Why the mode cannot run.
  std::string why_not;                    // the reason for this algorithm and --collect; empty if it can run
  std::vector<std::string_view> options;  // the options that this mode takes and others refuse, named as in records
  // The checks throw UsageError, and may be null. Validation calls them in this order, with general checks between them.
  void (*check_options)(const RunConfiguration&) = nullptr;
  void (*check_division)(const RunConfiguration&) = nullptr;  // checks environments and shards
  void (*check_kernels)(const RunConfiguration&) = nullptr;

  // Ranks and threads.
  bool one_worker = false;  // the learner has all the environments
  bool forks_workers = false;
  bool uses_mpi = false;
  int ranks = 1;                        // the size of the job, if the mode uses MPI
  int serving_ranks = 0;                // the last ranks, which only serve parameters
  int first_acting_rank = 0;            // the ranks before it only learn
  bool concurrent_mpi_calls = false;    // several threads of a rank call MPI at the same time
  bool learner_beside_workers = false;  // the learner needs a core while all workers act
  int learner_threads = 1;
  long added_threads = 0;  // the threads that worker 0's process starts
  bool collects_on_gpu = false;
  bool needs_gpu = false;  // false if the CPU emulates the kernels

  // How the mode learns.
  bool exact = false;  // a run is bitwise identical to the serial run with the same seed, shards and policy lag
  bool asynchronous = false;
  bool central_learner = false;  // only worker 0 learns, so rollouts are sent to it
  bool central_inference = false;
  bool local_parameters = false;   // every learner updates parameters of its own between synchronisations
  bool evaluates_average = false;  // the learners' parameters never agree, so their average is evaluated
  int replicas = 1;                // learners that each have an optimiser and a replay buffer
  int batches_per_round = 1;       // parts of a round that are learned from separately
  int default_shards = 1;
  int lag = 0;  // rounds by which the acting policy is behind, where that is fixed

  // What a checkpoint loses.
  bool loses_episodes = false;                     // the episodes under way begin anew
  int optimisers_lost = 0;                         // so many begin anew, with their replay buffers
  bool learner_outlives_workers = false;           // the learner's state is whole after a worker has died
  std::vector<std::string_view> defining_options;  // a resumed run must repeat them, and --agreement

  // The factories make the trainer and call `learner_main` on worker 0. A mode that uses MPI has the second.
  void (*run)(const TrainerInputs&, const LearnerMain& learner_main) = nullptr;
  void (*run_as_rank)(const TrainerInputs&, MpiSession&, const LearnerMain& learner_main) = nullptr;

  bool takes(std::string_view option) const { return std::ranges::count(options, option) > 0; }
  bool operator==(const ModeDescriptor&) const = default;
};

ModeDescriptor mode_of(const RunConfiguration& configuration);

}  // namespace prl
