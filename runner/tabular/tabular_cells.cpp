#include "runner/tabular/tabular_cells.hpp"

namespace prl {
namespace {

// Empty if the combination makes sense.
std::string why_not(TabularRule rule, CollectMode collect, Experience experience, TableAgreement agreement) {
  if (collect == CollectMode::kGpu) {
    return "kernels on tables have a program of their own, experiments/gpu.sh; use threads or processes";
  }
  if (agreement == TableAgreement::kAllReduce) {
    return "a batch's updates from the values before it are added up by partition, each where its row lies; use that";
  }
  const bool draws = agreement >= TableAgreement::kGossip;
  if (collect == CollectMode::kMpi && !draws) {
    return "ranks share no memory for one table; use server, gossip, experience or gradients, or threads or processes";
  }
  if (rule == TabularRule::kSarsa && experience != Experience::kAgents) {
    return "SARSA learns from the actions that its own policy takes; use agents";
  }
  const bool serial = collect == CollectMode::kSerial;
  if (serial && (draws || agreement == TableAgreement::kShared)) {
    return "sharing a table needs several workers; use none";
  }
  if (!serial && agreement == TableAgreement::kNone)
    return "several workers need a way to share the table; use partition or shared";
  if (draws && experience == Experience::kAgents) {
    return "servers and gossip learn from sampled transitions; use model or pool";
  }
  if (experience == Experience::kAgents && agreement == TableAgreement::kPartition) {
    return "agents act on the newest values, a sweep reads those before it; use shared";
  }
  return "";
}

}  // namespace

TabularCell find_cell(TabularRule rule, CollectMode collect, Experience experience, TableAgreement agreement) {
  TabularCell cell{rule, collect, experience, agreement, true, why_not(rule, collect, experience, agreement)};
  cell.available = cell.reason.empty();
  return cell;
}

std::vector<TabularCell> all_tabular_cells() {
  std::vector<TabularCell> cells;
  for (const auto rule : {TabularRule::kQLearning, TabularRule::kSarsa}) {
    for (const CollectMode collect : kCollectModes) {
      for (const auto experience : {Experience::kAgents, Experience::kModel, Experience::kPool}) {
        for (const auto agreement : {TableAgreement::kNone, TableAgreement::kPartition, TableAgreement::kShared,
                                     TableAgreement::kAllReduce, TableAgreement::kGossip, TableAgreement::kServer,
                                     TableAgreement::kExperience, TableAgreement::kGradients}) {
          cells.push_back(find_cell(rule, collect, experience, agreement));
        }
      }
    }
  }
  return cells;
}

std::vector<std::string_view> tabular_rule_names() { return {"q-learning", "sarsa"}; }

}  // namespace prl
