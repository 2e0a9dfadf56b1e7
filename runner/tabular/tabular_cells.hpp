// The table of the parallel modes of tabular algorithms, and their matrix: rule x collection x experience x agreement.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "algorithms/tabular/transition_source.hpp"
#include "envs/tabular/transition_table.hpp"
#include "runner/config/tabular_configuration.hpp"

namespace prl {

struct TabularParts;

// All that the runner knows of a tabular mode. The fields of ModeDescriptor that have no meaning for tables keep their
// defaults, and `options` and `defining_options` name tabular options.
struct TabularMode : ModeDescriptor {
  bool has_both_schedules = false;
  bool has_checkpoints = false;
  std::uint64_t steps_at_once = 1;  // the run's steps are a multiple of it
  int batch = 1;                    // transitions that the workers draw together
  void (*learn)(const TabularParts&) = nullptr;
};

TabularMode mode_of(const TabularConfiguration& configuration);

// The agreement where --agreement is not given.
TableAgreement usual_agreement(const TabularConfiguration& configuration);

// The number of agents where --agents is not given.
int usual_agents(const TabularConfiguration& configuration);

struct TabularCell {
  TabularRule rule = TabularRule::kQLearning;
  CollectMode collect = CollectMode::kSerial;
  Experience experience = Experience::kAgents;
  TableAgreement agreement = TableAgreement::kNone;
  bool available = true;
  std::string reason;  // of an unavailable cell: why, and what to use
};

TabularCell find_cell(TabularRule rule, CollectMode collect, Experience experience, TableAgreement agreement);

std::vector<TabularCell> all_tabular_cells();

}  // namespace prl
