#include "runner/config/cell_matrix.hpp"

#include "runner/config/sync_methods.hpp"

namespace prl {
namespace {

// Every combination of the four choices, whether it can run or not.
std::vector<ParallelMode> all_parallel_modes() {
  std::vector<ParallelMode> modes;
  for (const CollectMode collect : kCollectModes) {
    for (std::size_t inference = 0; inference < kInferenceNames.size(); ++inference) {
      for (std::size_t agreement = 0; agreement < agreement_names().size(); ++agreement) {
        for (std::size_t schedule = 0; schedule < kScheduleTerms.size(); ++schedule) {
          modes.push_back({collect, static_cast<InferencePlace>(inference), static_cast<Agreement>(agreement),
                           static_cast<Schedule>(schedule)});
        }
      }
    }
  }
  return modes;
}

}  // namespace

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
