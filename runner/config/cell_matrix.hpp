// The matrix rule x collection x inference x agreement x schedule: which cells exist, and why the others do not.
#pragma once

#include <string>
#include <vector>

#include "runner/config/run_configuration.hpp"

namespace prl {

struct Cell {
  std::string algorithm;
  ParallelMode mode;
  bool available = true;
  std::string reason;  // of an unavailable cell: why, and what to use
};

// The rows of the table of modes (launch/mode_table.cpp), in the order of `prl list`. Their `collect` has no meaning.
std::vector<ParallelMode> listed_modes();

// A configuration of the algorithm's default settings in that mode.
RunConfiguration configuration_in(const ParallelMode& mode, std::string_view algorithm);

// All cells of all rules.
std::vector<Cell> all_cells();

// The cell of this combination; the rule must be one of rule_names().
Cell find_cell(const std::string& algorithm, const ParallelMode& mode);

}  // namespace prl
