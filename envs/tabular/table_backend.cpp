#include "envs/tabular/table_backend.hpp"

#include <cstring>
#include <memory>
#include <utility>
#include <vector>

#include "envs/runtime/owned_arrays.hpp"
#include "envs/tabular/registry.hpp"

namespace prl {
namespace {

// The members are equally wide, so a checkpoint gets no padding bytes.
struct TablePosition {
  std::uint64_t seed = 0;
  std::uint64_t steps = 0;
  std::int64_t state = 0;
};

class TableSimulator final : public Simulator {
 public:
  TableSimulator(std::shared_ptr<const TransitionTable> table, int count)
      : table_(std::move(table)), positions_(area(count, 1)), arrays_(count, 1, 1) {}

  int count() const override { return static_cast<int>(positions_.size()); }
  SimulatorArrays arrays() override { return arrays_.view(); }
  void save(int i, std::byte* to) const override { std::memcpy(to, &positions_[area(i, 1)], sizeof(TablePosition)); }
  void restore(int i, const std::byte* from) override {
    std::memcpy(&positions_[area(i, 1)], from, sizeof(TablePosition));
  }

  void run(const std::atomic<bool>& /*stop*/) override {
    for (std::size_t i = 0; i < positions_.size(); ++i) {
      if (arrays_.commands[i] == SimulatorCommand::kIdle) continue;
      if (arrays_.commands[i] == SimulatorCommand::kReset) {
        positions_[i] = {.seed = arrays_.seeds[i]};
        begin_episode(positions_[i]);
      } else {
        step(i);
      }
      arrays_.observations[i] = static_cast<float>(positions_[i].state);
    }
  }

 private:
  void begin_episode(TablePosition& position) const {
    Rng rng(position.seed, RandomPurpose::kReset, 0, position.steps);
    position.state = table_->draw_start(rng);
  }

  void step(std::size_t i) {
    TablePosition& position = positions_[i];
    Rng rng(position.seed, RandomPurpose::kTransition, 0, position.steps++);
    const auto action = static_cast<int>(arrays_.actions[i]);
    TabularTransition transition = table_->draw_step(static_cast<int>(position.state), action, rng);
    if (arrays_.commands[i] == SimulatorCommand::kLastStep) transition.end |= kTruncated;
    position.state = transition.next_state;
    arrays_.rewards[i] = static_cast<float>(transition.reward);
    arrays_.ends[i] = transition.end;
    arrays_.final_observations[i] = static_cast<float>(transition.next_state);
    if (transition.end != 0) begin_episode(position);
  }

  std::shared_ptr<const TransitionTable> table_;
  std::vector<TablePosition> positions_;
  OwnedArrays arrays_;
};

}  // namespace

SimulatorBackend table_backend(const std::string& name) {
  const auto table = std::make_shared<const TransitionTable>(transition_table(name));
  SimulatorBackend backend;
  backend.name = name;
  backend.info.observation_size = 1;
  backend.info.table_states = table->states();
  backend.info.head_size = table->actions();
  backend.info.discrete = true;
  backend.info.time_limit = table_time_limit(name);
  backend.info.state_bytes = sizeof(TablePosition);
  backend.info.software = "prl";
  backend.impose_time_limit = backend.info.time_limit > 0;
  backend.make = [table](int count, const std::atomic<bool>& /*stop*/) {
    return std::make_unique<TableSimulator>(table, count);
  };
  return backend;
}

}  // namespace prl
