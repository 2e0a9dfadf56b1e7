// simple_spread_v4 as a Simulator, in the slots of core/rollouts/observation_fields.hpp.
#include <algorithm>
#include <cstring>
#include <vector>

#include "envs/multi_agent/simple_spread.hpp"
#include "envs/runtime/owned_arrays.hpp"

namespace prl {
namespace {

constexpr int kAgents = SimpleSpread::kAgents;
constexpr int kWorldSize = kAgents * (SimpleSpread::kObservationSize + SimpleSpread::kActionCount + 3);

struct World {
  SimpleSpread state;
  std::uint64_t seed = 0;
  std::uint64_t episodes = 0;

  void begin_episode() {
    Rng rng(seed, RandomPurpose::kReset, 0, episodes++);
    state.reset(rng);
  }

  void write(const std::array<double, kAgents>& rewards, std::uint8_t end, float* slot) const {
    for (std::size_t agent = 0; agent < kAgents; ++agent) {
      state.observe(agent, slot);
      slot = std::fill_n(slot + SimpleSpread::kObservationSize, SimpleSpread::kActionCount, 1.0F);
      *slot++ = static_cast<float>(rewards[agent]);
      *slot++ = end;
      *slot++ = end == 0 ? 1.0F : 0.0F;
    }
  }
};

class SpreadSimulator final : public Simulator {
 public:
  explicit SpreadSimulator(int count) : worlds_(area(count, 1)), arrays_(count, kWorldSize, kAgents) {}

  int count() const override { return static_cast<int>(worlds_.size()); }
  SimulatorArrays arrays() override { return arrays_.view(); }
  void save(int i, std::byte* to) const override { std::memcpy(to, &worlds_[area(i, 1)], sizeof(World)); }
  void restore(int i, const std::byte* from) override { std::memcpy(&worlds_[area(i, 1)], from, sizeof(World)); }

  void run(const std::atomic<bool>& /*stop*/) override {
    for (std::size_t i = 0; i < worlds_.size(); ++i) {
      World& world = worlds_[i];
      const SimulatorCommand command = arrays_.commands[i];
      float* observation = arrays_.observations.data() + i * kWorldSize;
      if (command == SimulatorCommand::kIdle) continue;
      if (command == SimulatorCommand::kReset) {
        world = {{}, arrays_.seeds[i], 0};
      } else {
        const auto rewards = world.state.step(arrays_.actions.data() + i * kAgents);
        const bool last = command == SimulatorCommand::kLastStep;
        arrays_.rewards[i] = static_cast<float>((rewards[0] + rewards[1] + rewards[2]) / kAgents);
        arrays_.ends[i] = last ? kTruncated : 0;
        world.write(rewards, arrays_.ends[i], last ? arrays_.final_observations.data() + i * kWorldSize : observation);
        if (!last) continue;
      }
      world.begin_episode();
      world.write({}, 0, observation);
    }
  }

 private:
  std::vector<World> worlds_;
  OwnedArrays arrays_;
};

}  // namespace

SimulatorBackend simple_spread_backend() {
  SimulatorBackend backend;
  backend.name = SimpleSpread::kName;
  backend.info.observation_size = SimpleSpread::kObservationSize;
  backend.info.head_size = SimpleSpread::kActionCount;
  backend.info.discrete = true;
  backend.info.agents = kAgents;
  backend.info.agent_names = {"agent_0", "agent_1", "agent_2"};
  backend.info.time_limit = SimpleSpread::kTimeLimit;
  backend.info.state_bytes = sizeof(World);
  backend.info.software = "prl";
  backend.impose_time_limit = true;
  backend.make = [](int count, const std::atomic<bool>& /*stop*/) { return std::make_unique<SpreadSimulator>(count); };
  return backend;
}

}  // namespace prl
