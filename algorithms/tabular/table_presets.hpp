// The presets of Q-learning and SARSA. They mean the same for agents and for a table that learns from rollouts.
#pragma once

#include <array>
#include <string_view>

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

inline constexpr TablePreset kDefaultOfRollouts = {.name = "table",
                                                   .description = "the default of a table that learns from rollouts",
                                                   .steps = 200'000,
                                                   .step_size = "power:0.6",
                                                   .epsilon = "total:1:0.1:100000"};

inline constexpr TablePreset kBasicTable = {.name = "basic",
                                            .description = "a constant epsilon; too short for Taxi",
                                            .steps = 100'000,
                                            .step_size = "power:0.8",
                                            .epsilon = "constant:0.1"};

inline constexpr TablePreset kTunedTable = {.name = "tuned",
                                            .description = "solves Taxi, CliffWalking and FrozenLake",
                                            .steps = 1'000'000,
                                            .step_size = "power:0.6",
                                            .epsilon = "linear:1:0.1:50%",
                                            .local_updates = 256};

inline constexpr TablePreset kDefaultOfAgents = kTunedTable;

inline constexpr std::array kTablePresets = {kDefaultOfRollouts, kBasicTable, kTunedTable};

}  // namespace prl
