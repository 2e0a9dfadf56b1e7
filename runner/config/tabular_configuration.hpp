// Everything that defines a run of a tabular rule, after options were put together.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>

#include "algorithms/tabular/table_presets.hpp"
#include "algorithms/tabular/tabular_agent.hpp"
#include "core/stepping/step_cost.hpp"
#include "runner/config/run_configuration.hpp"

namespace prl {

// What updates are made of: steps of epsilon-greedy agents; pairs drawn uniformly and stepped once by the model; draws
// from a pool of such transitions, gathered before the run.
enum class Experience { kAgents, kModel, kPool };

// How several workers hold one table: a single worker; rows divided by state, in lock-step sweeps; written by all
// without agreement; gradients all-reduced (which the matrix says why not); every worker's own, mixed with its
// neighbours' in a graph; a server that averages or merges the workers' own tables, that learns from experience that
// they send, or that adds up the gradients that they send.
enum class TableAgreement { kNone, kPartition, kShared, kAllReduce, kGossip, kServer, kExperience, kGradients };
inline constexpr std::array kTableAgreements = {
    TableAgreement::kNone,   TableAgreement::kPartition, TableAgreement::kShared,     TableAgreement::kAllReduce,
    TableAgreement::kGossip, TableAgreement::kServer,    TableAgreement::kExperience, TableAgreement::kGradients};

inline constexpr auto kExperienceNames = std::to_array<std::string_view>({"agents", "model", "pool"});
inline constexpr auto kTableAgreementNames = std::to_array<std::string_view>(
    {"none", "partition", "shared", "all-reduce", "gossip", "server", "experience", "gradients"});

class TabularCheckpoint;

// Where and how often a run is kept, and from where it goes on.
struct TabularCheckpointSetting {
  std::filesystem::path file;    // empty: none is written
  int every_looks = 0;           // 0: only at the end
  std::filesystem::path resume;  // empty: from the start
  // What `resume` holds, once it has been read; null: from the start.
  std::shared_ptr<const TabularCheckpoint> resumed;

  bool due_after(std::uint64_t looks) const {
    return every_looks > 0 && looks % static_cast<std::uint64_t>(every_looks) == 0;
  }
};

struct TabularConfiguration {
  std::string environment = "FrozenLake-v1";
  CollectMode collect = CollectMode::kSerial;
  int workers = 1;
  Experience experience = Experience::kAgents;
  TableAgreement agreement = TableAgreement::kNone;
  Schedule schedule = Schedule::kLockStep;
  GossipTopology graph = GossipTopology::kRing;  // of a gossip
  int local_updates = 1;                         // of a worker between two meetings with the others or the server
  double merge_rate = 1.0;                       // eta of a free-running server
  bool refresh_after_merge = true;               // whether a worker then goes on with the server's table
  int server_shards = 1;                         // ranks that serve a range of the table each, beside the workers
  int agents = 1;
  std::uint64_t steps = 100000;  // of all workers together; a multiple of the batch, or of a round's updates
  int batch = 4096;              // transitions a sweep
  int pool = 100000;             // transitions of the pool
  StepCost step_cost;            // of agents' steps
  TabularAgentSetting setting;   // rule, schedules, walk, replay, seed
  std::uint64_t look_every = 10000;
  double stop_at_error = 0.0;  // 0: never
  TabularCheckpointSetting checkpoint;
  int record_points = kRecordPoints;
  int final_episodes = 100;                   // that the greedy policy plays at the end
  std::optional<double> stop_at_return = {};  // the run ends once the greedy policy holds it
  GpuKernels gpu_kernels = GpuKernels::kDevice;
  std::string preset = std::string(kDefaultOfAgents);
  std::optional<int> evaluation_episodes = {};  // if given, every evaluation plays the greedy policy
  OutputSetting outputs;
  Settings settings;  // that the configuration was made from

  bool oversubscribed(int usable_cores) const {
    return workers > usable_cores && step_cost.kind != StepCost::Kind::kWait;
  }
  bool gossips() const { return agreement == TableAgreement::kGossip; }
  std::uint64_t steps_of_round() const {
    return static_cast<std::uint64_t>(workers) * static_cast<std::uint64_t>(local_updates);
  }
  bool has_server() const {
    return agreement == TableAgreement::kServer || agreement == TableAgreement::kExperience ||
           agreement == TableAgreement::kGradients;
  }
  // Whether workers are ranks that wait for nobody.
  bool has_free_ranks() const { return collect == CollectMode::kMpi && schedule == Schedule::kFreeRunning; }
  // Of them, those beside the workers that only serve the table.
  int serving_ranks() const { return has_free_ranks() && has_server() ? server_shards : 0; }
  // Whether the workers draw a batch together, and an update belongs to a place in it.
  bool in_batches() const {
    return agreement == TableAgreement::kPartition || agreement == TableAgreement::kExperience;
  }
};

// The schedule where none is given, which is the only one of every agreement but server and gossip.
Schedule usual_schedule(TableAgreement agreement);

// Checks ranges and the combination; throws UsageError.
void validate(const TabularConfiguration& configuration);

// As --algorithm takes them.
std::vector<std::string_view> tabular_rule_names();
bool is_table_algorithm(std::string_view algorithm);

std::string name_of(TabularRule rule);
std::string name_of(Experience experience);
std::string name_of(TableAgreement agreement);

}  // namespace prl
