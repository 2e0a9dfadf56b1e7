#include "runner/config/cell_matrix.hpp"

#include "runner/config/mode_fields.hpp"

namespace prl {

RunConfiguration configuration_in(const ParallelMode& mode, std::string_view algorithm) {
  RunConfiguration c;
  c.rule = default_setting(algorithm);
  c.collect = mode.collect;
  c.inference = mode.inference;
  c.agreement = mode.agreement;
  c.schedule = mode.schedule;
  return c;
}

Cell find_cell(const std::string& algorithm, const ParallelMode& mode) {
  const std::string reason = mode_of(configuration_in(mode, algorithm)).why_not;
  return {algorithm, mode, reason.empty(), reason};
}

std::vector<Cell> all_cells() {
  std::vector<Cell> cells;
  for (const std::string_view algorithm : rule_names()) {
    for (const ParallelMode& mode : all_parallel_modes()) cells.push_back(find_cell(std::string(algorithm), mode));
  }
  return cells;
}

}  // namespace prl
