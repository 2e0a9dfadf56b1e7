// The memory and the launches of a TableTrainingRun, written once for HostPlace and CudaPlace.
#pragma once

#include <algorithm>

#include "device/learning/table_training_run.hpp"

namespace prl {

template <typename Place, typename Cells>
class TableTraining final : public TableTrainingRun {
 public:
  // An unused pool or array of agents gets one element, so that no allocation is empty.
  template <typename... PlaceArguments>
  TableTraining(const TransitionTable& table, const TableTrainingSetting& setting,
                std::span<const TabularTransition> pool, PlaceArguments... place_arguments)
      : place_(place_arguments...),
        first_outcomes_(table.pairs()),
        outcomes_(table.first_outcome(table.pairs())),
        cumulative_start_(table.start().size()),
        pool_(std::max<std::size_t>(1, pool.size())),
        values_(table.pairs()),
        visits_(table.pairs()),
        agents_(setting.has_agents() ? setting.threads : 1) {
    if (!pool.empty()) pool_.from_host(pool.data());
    launch_.setting = setting;
    launch_.model = copy_model(table);
    launch_.pool = {pool_.data(), pool.size()};
    launch_.q = {values_.data(), table.pairs()};
    launch_.visits = visits_.data();
    launch_.agents = agents_.data();
    place_.start();
    if (setting.has_agents()) place_.for_threads(setting.threads, FirstEpisodes<Cells>{launch_});
    // A launch without steps makes the driver load the kernel before anything is timed.
    place_.for_threads(1, launch_);
    place_.stop();
  }

  double step(std::uint64_t first, std::uint64_t last) override {
    const std::uint64_t threads = launch_.setting.threads;
    place_.start();
    for (; first < last; first += threads) {
      launch_.first_step = first;
      launch_.steps = static_cast<std::int64_t>(std::min(threads, last - first));
      place_.for_threads(launch_.steps, launch_);
    }
    return place_.stop();
  }

  std::vector<double> values() const override { return values_.to_host(); }
  std::vector<std::uint32_t> visits() const override { return visits_.to_host(); }
  std::vector<DeviceAgent> agents() const override { return agents_.to_host(); }

  void restore(const double* values, const std::uint32_t* visits, const DeviceAgent* agents) override {
    values_.from_host(values);
    visits_.from_host(visits);
    agents_.from_host(agents);
  }

 private:
  template <typename T>
  using Buffer = typename Place::template Buffer<T>;

  TableModel copy_model(const TransitionTable& table) {
    std::vector<std::uint32_t> first_outcomes(table.pairs());
    for (std::size_t pair = 0; pair < table.pairs(); ++pair) {
      first_outcomes[pair] = static_cast<std::uint32_t>(table.first_outcome(pair));
    }
    std::vector<ModelOutcome> outcomes(table.first_outcome(table.pairs()));
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
      const TableOutcome outcome = table.outcome(i);
      const std::int32_t end = outcome.terminated ? kTerminated : 0;
      outcomes[i] = {table.cumulative_probability(i), outcome.reward, outcome.next_state, end};
    }
    first_outcomes_.from_host(first_outcomes.data());
    outcomes_.from_host(outcomes.data());
    cumulative_start_.from_host(table.cumulative_start().data());
    return {table.states(), table.actions(), first_outcomes_.data(), outcomes_.data(), cumulative_start_.data()};
  }

  Place place_;
  Buffer<std::uint32_t> first_outcomes_;
  Buffer<ModelOutcome> outcomes_;
  Buffer<double> cumulative_start_;
  Buffer<TabularTransition> pool_;
  Buffer<double> values_;
  Buffer<std::uint32_t> visits_;
  Buffer<DeviceAgent> agents_;
  TableSteps<Cells> launch_;
};

}  // namespace prl
