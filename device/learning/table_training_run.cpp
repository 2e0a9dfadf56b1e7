// The host's form runs one thread after the other, so its cells need no atomics.
#include "device/learning/table_training_run.hpp"

#include "device/learning/table_training.hpp"
#include "device/platform/host_place.hpp"

namespace prl {
namespace {

struct HostCells : PlainCells {
  static void move(double& cell, double target, double step_size) { move_cell<PlainCells>(cell, target, step_size); }
  static std::uint32_t count(std::uint32_t& visits) { return count_visit<PlainCells>(visits); }
};

}  // namespace

std::unique_ptr<TableTrainingRun> table_training_on_host(const TransitionTable& table,
                                                         const TableTrainingSetting& setting,
                                                         std::span<const TabularTransition> pool) {
  return std::make_unique<TableTraining<HostPlace, HostCells>>(table, setting, pool, ThreadOrder::kForwards);
}

}  // namespace prl
