// The learning phase of one round on CartPole-v1, of the rules with one gradient step a round.
//
//   RULE/update/PRESET/flat         own kernels, backward pass written out
//   RULE/update/PRESET/autograd     LibTorch's autograd in place of them
//
// One thread, one shard, 16 environments, the preset's steps or episodes a round. The time is that of the whole phase,
// targets and the optimiser's step included; samples/s counts the steps that were learned from.
#include <string>
#include <variant>

#include "benchmarks/loops/learned_round.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "core/rollouts/episode_returns.hpp"

namespace prl {
namespace {

constexpr std::uint64_t kSeed = 1;
constexpr int kEnvironments = 16;

void choose_backpropagation(RuleSetting& setting, std::size_t choice) {
  for (const SettingField& field : fields_of(setting)) {
    if (field.name == "backpropagation") std::get<ChoiceField>(field.value).choose(choice);
  }
}

void update(benchmark::State& state, const std::string& rule, const std::string& preset, Backpropagation how) {
  PresetNetwork network = make_preset_network(preset, "CartPole-v1", kSeed, rule);
  choose_backpropagation(network.preset.setting, static_cast<std::size_t>(how));
  LearnedRound learned(std::move(network), kEnvironments);
  for (auto _ : state) {
    learned.once();
    benchmark::ClobberMemory();
  }
  const auto samples = static_cast<double>(steps_taken(learned.round.segment()));
  set_rate(state, "samples/s", static_cast<double>(state.iterations()) * samples);
  require(state, {.flops = samples * gradient_flops(learned.network.layout)});
}

void register_update(const std::string& rule, const std::string& preset) {
  for (const Backpropagation how : {Backpropagation::kFlat, Backpropagation::kAutograd}) {
    const std::string name = rule + "/update/" + preset + (how == Backpropagation::kFlat ? "/flat" : "/autograd");
    benchmark::RegisterBenchmark(name.c_str(), update, rule, preset, how)->Unit(benchmark::kMicrosecond);
  }
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  for (const char* rule : {"a2c", "vtrace"}) {
    prl::register_update(rule, "tuned");
    prl::register_update(rule, "paper");
  }
  prl::register_update("reinforce", "d0");
  prl::register_update("reinforce", "baseline");
  return prl::run_benchmarks(argc, argv);
}
