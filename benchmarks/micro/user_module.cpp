// PPO on Pendulum-v1 with a PyTorch module as the network (--network), with preset d4 and 16 environments.
//
//   policy/forward/d4/module:NETWORK/batch:N        acting: the heads and values of a batch
//   ppo/update/d4/module:NETWORK/threads:1          the learning phase of one round
//   ppo/round/MODE/workers:W/module:NETWORK         a whole round; training_round.cpp explains the modes
//
// The networks are those of examples/my_net.py. `mlp` is the preset's own 256x256 network, so its rows do the work of
// the rows `kernel`, `flat` and `ppo/round` of the other programs. Every time includes handing data to the interpreter
// and back. In a serial round, the counter share_transfer is the share of that hand-over.
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "algorithms/networks/initialisation.hpp"
#include "benchmarks/loops/learned_round.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/timed_rounds.hpp"
#include "core/numerics/random.hpp"
#include "core/policies/policy_kernel.hpp"
#include "runner/cli/configure.hpp"

namespace prl {
namespace {

constexpr std::uint64_t kSeed = LearnedRound::kSeed;
constexpr int kEnvironments = 16;

using Measure = std::function<void(benchmark::State&, const RunConfiguration&)>;

// An interpreter takes seconds to start, so each network's configuration is kept with its interpreter.
const RunConfiguration& configuration_with(const std::string& factory) {
  static std::map<std::string, RunConfiguration> known;
  if (!known.contains(factory)) {
    const std::filesystem::path file = std::filesystem::read_symlink("/proc/self/exe").parent_path() / "my_net.py";
    Settings options;
    options.set("--env", "Pendulum-v1");
    options.set("--preset", "d4");
    options.set("--warmup-rounds", 1);
    options.set("--network", "py:" + file.string() + ":" + factory);
    known.emplace(factory, configure(options));
  }
  return known.at(factory);
}

BenchmarkFunction with_module(const std::string& factory, const Measure& measure) {
  return [factory, measure](benchmark::State& state) {
    const RunConfiguration* configuration = nullptr;
    try {
      configuration = &configuration_with(factory);
    } catch (const UsageError& error) {
      const std::string cause = error.what();
      return skip_as_not_run(state, cause.substr(0, cause.find('\n')));
    }
    measure(state, *configuration);
  };
}

PresetNetwork network_of(const RunConfiguration& configuration) {
  RulePreset preset = preset_for(configuration.preset, configuration.environment);
  preset.network = configuration.network;
  NetworkLayout layout(configuration.network);
  AlignedBuffer<float> parameters(layout.parameter_count);
  initialise_parameters(layout, kSeed, parameters.span());
  return {std::move(preset), &environment_of(configuration), std::move(layout), std::move(parameters)};
}

// As in a rollout, the parameters stay the same from one step to the next, and are handed over only once.
void act(benchmark::State& state, const RunConfiguration& configuration, int rows) {
  const PresetNetwork network = network_of(configuration);
  PolicyKernel kernel(network.layout, rows);
  AlignedBuffer<float> observations(area(rows, network.layout.spec.observation_size));
  AlignedBuffer<float> heads(area(rows, network.layout.spec.head_size));
  AlignedBuffer<float> values(area(rows, 1));
  Rng rng(kSeed, RandomPurpose::kReset, 0, 0);
  for (float& x : observations.span()) x = rng.uniform(-1.0F, 1.0F);
  const auto forward = [&] {
    kernel.forward(network.parameters.data(), observations.data(), rows, heads.data(), values.data());
  };
  forward();
  kernel.parameters_unchanged(true);
  while (state.KeepRunning()) forward();
  set_rate(state, "rows/s", static_cast<double>(state.iterations()) * rows);
}

void update(benchmark::State& state, const RunConfiguration& configuration) {
  LearnedRound learned(network_of(configuration), kEnvironments);
  while (state.KeepRunning()) learned.once();
  set_rate(state, "updates/s", static_cast<double>(state.iterations()) * learned.learner->updates_due());
}

void register_round(const std::string& suffix, const std::string& factory, const ParallelMode& mode) {
  const int workers = mode.collect == CollectMode::kSerial ? 1 : 2;
  const auto measure = [mode, workers](benchmark::State& state, RunConfiguration configuration) {
    set_mode(mode, workers, configuration);
    time_rounds(state, configuration);
  };
  register_workers("ppo/round/" + mode_name(mode), workers, 0, suffix, with_module(factory, measure));
}

bool has_round(const Cell& cell) {
  const ParallelMode& mode = cell.mode;
  if (!cell.available || cell.algorithm != "ppo") return false;
  const std::string name = mode_name(mode);
  return name == "serial" || name == "threads" || name == "threads_split" || name == "processes_split";
}

void register_network(const std::string& network, const std::string& factory) {
  const std::string module = "/module:" + network;
  for (const int rows : {1, kEnvironments, 256}) {
    const auto measure = [rows](benchmark::State& state, const RunConfiguration& c) { act(state, c, rows); };
    const std::string name = "policy/forward/d4" + module + "/batch:" + std::to_string(rows);
    register_local(name, with_module(factory, measure), Clock::kWall);
  }
  register_local("ppo/update/d4" + module + "/threads:1", with_module(factory, update), Clock::kWall);
  for (const Cell& cell : all_cells()) {
    if (has_round(cell)) register_round(module, factory, cell.mode);
  }
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  prl::register_network("mlp", "mlp");
  prl::register_network("transformer", "make");
  return prl::run_benchmarks_of_ranks(argc, argv);
}
