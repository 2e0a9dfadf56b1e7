// Training of a Q table by the kernels of table_steps.hpp, on the device or on the host.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "device/learning/table_steps.hpp"
#include "envs/tabular/transition_table.hpp"

namespace prl {

// Values and visits are [states, actions] and start at 0. Every member may throw DeviceError.
class TableTrainingRun {
 public:
  virtual ~TableTrainingRun() = default;

  // Makes the run's steps [first, last), one launch for every `threads` of them. Returns the kernels' seconds.
  virtual double step(std::uint64_t first, std::uint64_t last) = 0;

  virtual std::vector<double> values() const = 0;
  virtual std::vector<std::uint32_t> visits() const = 0;
  virtual std::vector<DeviceAgent> agents() const = 0;

  // Takes arrays of the sizes that the three functions above return.
  virtual void restore(const double* values, const std::uint32_t* visits, const DeviceAgent* agents) = 0;
};

// Both copy the table and the pool. The pool must not be empty for TableKernel::kPool.
std::unique_ptr<TableTrainingRun> table_training_on_host(const TransitionTable& table,
                                                         const TableTrainingSetting& setting,
                                                         std::span<const TabularTransition> pool);
std::unique_ptr<TableTrainingRun> table_training_on_device(const TransitionTable& table,
                                                           const TableTrainingSetting& setting,
                                                           std::span<const TabularTransition> pool);

}  // namespace prl
