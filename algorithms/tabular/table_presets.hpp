// The presets of Q-learning and SARSA, as algorithms/presets/table.toml lists them.
#pragma once

#include <string_view>
#include <vector>

namespace prl {

// Rollouts are short, so that the acting table is at most this many steps old.
inline constexpr int kTableStepsPerRound = 256;

struct TablePreset {
  std::string_view name;
  std::string_view description;
  long steps = 0;
  std::string_view step_size;  // algorithms/tabular/step_size.hpp
  std::string_view epsilon;    // algorithms/tabular/epsilon_schedule.hpp
  int local_updates = 1;       // of agents whose worker has a table of its own
};

inline constexpr std::string_view kDefaultOfRollouts = "table";
inline constexpr std::string_view kBasicTable = "basic";
inline constexpr std::string_view kTunedTable = "tuned";
inline constexpr std::string_view kDefaultOfAgents = kTunedTable;

const std::vector<TablePreset>& table_presets();

// Returns null if no preset has that name.
const TablePreset* find_table_preset(std::string_view name);

}  // namespace prl
