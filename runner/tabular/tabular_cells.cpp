#include "runner/tabular/tabular_cells.hpp"

#include "runner/tabular/tabular_parts.hpp"

namespace prl {
namespace {

// Empty if the combination makes sense.
std::string why_not(const TabularConfiguration& c) {
  if (c.collect == CollectMode::kGpu && c.agreement != TableAgreement::kShared) {
    return "the threads of a GPU all update one table; use --agreement shared";
  }
  if (c.agreement == TableAgreement::kAllReduce) {
    return "tables have no all-reduce, since partition already sums a batch's updates at the worker that owns each "
           "row; use --agreement partition";
  }
  const bool draws = c.gossips() || c.has_server();
  if (c.collect == CollectMode::kMpi && !draws) {
    return "MPI ranks share no memory for one table; use --agreement server, gossip, experience or gradients, or "
           "--collect threads or processes";
  }
  if (c.setting.rule == TabularRule::kSarsa && c.experience != Experience::kAgents) {
    return "SARSA learns from the actions that its own policy takes; use --experience agents";
  }
  const bool serial = c.collect == CollectMode::kSerial;
  if (serial && (draws || c.agreement == TableAgreement::kShared)) {
    return "sharing a table needs several workers; use --agreement none";
  }
  if (!serial && c.agreement == TableAgreement::kNone)
    return "several workers need a way to share the table; use --agreement partition or shared";
  if (c.has_server() && c.agreement != TableAgreement::kServer && c.experience == Experience::kAgents) {
    return "servers of experience and of gradients learn from sampled transitions; use --agreement server or gossip, "
           "or q-learning with --experience model or pool";
  }
  if (c.experience == Experience::kAgents && c.agreement == TableAgreement::kPartition) {
    return "agents act on the newest values, but partition updates the table only after each batch; use --agreement "
           "shared, or q-learning with --experience model or pool";
  }
  return "";
}

// The workers draw batches together, so the result does not depend on their number.
void describe_batches(const TabularConfiguration& c, TabularMode& mode) {
  mode.exact = true;
  mode.batch = c.batch;
  mode.steps_at_once = static_cast<std::uint64_t>(c.batch);
  mode.defining_options = {"batch"};
  mode.learn = c.has_server() ? run_with_server : run_in_sweeps;
}

// Every worker has a table of its own, and synchronises with a server or with neighbours.
void describe_local_tables(const TabularConfiguration& c, TabularMode& mode) {
  mode.local_parameters = true;
  mode.has_both_schedules = c.agreement != TableAgreement::kGradients;
  mode.options = {"local_updates"};
  if (c.gossips()) mode.options.emplace_back("graph");
  if (mode.asynchronous && c.agreement == TableAgreement::kServer) mode.options.emplace_back("refresh_after_merge");
  if (!mode.asynchronous) {
    mode.steps_at_once = c.steps_of_round();
    mode.defining_options = {"workers", "local_updates"};
    if (c.gossips()) mode.defining_options.emplace_back("graph");
    mode.learn = run_in_rounds;
  } else if (mode.uses_mpi) {
    // Beside each worker that gossips, a thread answers its neighbours.
    mode.concurrent_mpi_calls = c.gossips();
    mode.learn = run_free_ranks;
  } else if (c.gossips()) {
    mode.learn = run_in_pairs;
  } else {
    mode.learn = run_with_server;
  }
}

void describe_gpu_table(const TabularConfiguration& c, TabularMode& mode) {
  mode.collects_on_gpu = true;
  mode.needs_gpu = c.gpu_kernels == GpuKernels::kDevice;
  mode.defining_options = {"collect"};
  mode.learn = run_table_on_gpu;
}

}  // namespace

TabularMode mode_of(const TabularConfiguration& c) {
  TabularMode mode;
  mode.why_not = why_not(c);
  mode.one_worker = c.collect == CollectMode::kSerial;
  mode.forks_workers = c.collect == CollectMode::kProcesses;
  mode.uses_mpi = c.collect == CollectMode::kMpi;
  mode.serving_ranks = c.serving_ranks();
  mode.asynchronous = c.schedule == Schedule::kFreeRunning;
  mode.has_checkpoints = !mode.asynchronous || c.agreement == TableAgreement::kShared;
  if (c.collect == CollectMode::kGpu) {
    describe_gpu_table(c, mode);
  } else if (c.in_batches()) {
    describe_batches(c, mode);
  } else if (c.gossips() || c.has_server()) {
    describe_local_tables(c, mode);
  } else {
    mode.exact = mode.one_worker;
    if (!mode.one_worker) mode.defining_options = {"workers"};
    mode.learn = run_on_one_table;
  }
  return mode;
}

TableAgreement usual_agreement(const TabularConfiguration& c) {
  if (c.collect == CollectMode::kSerial) return TableAgreement::kNone;
  if (c.collect == CollectMode::kMpi) return TableAgreement::kServer;
  if (c.collect == CollectMode::kGpu) return TableAgreement::kShared;
  return c.experience == Experience::kAgents ? TableAgreement::kShared : TableAgreement::kPartition;
}

int usual_agents(const TabularConfiguration& c) { return c.collect == CollectMode::kGpu ? 1024 : c.workers; }

Schedule usual_schedule(TableAgreement agreement) {
  const bool free = agreement == TableAgreement::kShared || agreement == TableAgreement::kGradients;
  return free ? Schedule::kFreeRunning : Schedule::kLockStep;
}

TeamPlace place_of(CollectMode mode) {
  if (mode == CollectMode::kSerial) return TeamPlace::kSerial;
  return mode == CollectMode::kThreads ? TeamPlace::kThreads : TeamPlace::kProcesses;
}

TabularCell find_cell(TabularRule rule, CollectMode collect, Experience experience, TableAgreement agreement) {
  TabularConfiguration c;
  c.setting.rule = rule;
  c.collect = collect;
  c.experience = experience;
  c.agreement = agreement;
  const std::string reason = why_not(c);
  return {rule, collect, experience, agreement, reason.empty(), reason};
}

std::vector<TabularCell> all_tabular_cells() {
  std::vector<TabularCell> cells;
  for (const auto rule : {TabularRule::kQLearning, TabularRule::kSarsa}) {
    for (const CollectMode collect : kCollectModes) {
      for (const auto experience : {Experience::kAgents, Experience::kModel, Experience::kPool}) {
        for (const TableAgreement agreement : kTableAgreements) {
          cells.push_back(find_cell(rule, collect, experience, agreement));
        }
      }
    }
  }
  return cells;
}

}  // namespace prl
