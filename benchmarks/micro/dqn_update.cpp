// One update of DQN from a filled replay: a batch drawn, its gradient, the optimiser's step, priorities fed back.
//
//   dqn/update/PRESET/flat/batch:B         own kernels, backward pass written out
//   dqn/update/PRESET/autograd/batch:B     LibTorch's autograd in place of them
//
// CartPole-v1, one thread, one shard, 4,096 transitions of the first policy.
#include <string>
#include <variant>

#include "benchmarks/loops/learned_round.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"

namespace prl {
namespace {

constexpr std::uint64_t kSeed = 1;
constexpr int kEnvironments = 16;
constexpr int kSteps = 256;

void choose(RuleSetting& setting, Backpropagation how, int batch) {
  auto& dqn = std::get<DqnSetting>(setting);
  dqn.backpropagation = how;
  dqn.batch = batch;
}

void update(benchmark::State& state, const std::string& preset, Backpropagation how, int batch) {
  PresetNetwork network = make_preset_network(preset, "CartPole-v1", kSeed, "dqn");
  choose(network.preset.setting, how, batch);
  network.preset.steps_per_round = kEnvironments * kSteps;
  LearnedRound learned(std::move(network), kEnvironments);
  learned.learner->ingest(learned.round.segment());
  for (auto _ : state) {
    learned.update();
    benchmark::ClobberMemory();
  }
  set_rate(state, "updates/s", static_cast<double>(state.iterations()));
  // Next observations go through the target network, and with double Q-learning through the online one as well.
  const int forward_passes = std::get<DqnSetting>(learned.network.preset.setting).loss.double_q ? 2 : 1;
  const NetworkLayout& layout = learned.network.layout;
  require(state, {.flops = batch * (gradient_flops(layout) + forward_passes * forward_flops(layout))});
}

void register_update(const std::string& preset, Backpropagation how) {
  const std::string name = "dqn/update/" + preset + (how == Backpropagation::kFlat ? "/flat" : "/autograd");
  for (const int batch : {32, 64, 512}) {
    benchmark::RegisterBenchmark((name + "/batch:" + std::to_string(batch)).c_str(), update, preset, how, batch)
        ->Unit(benchmark::kMicrosecond);
  }
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  for (const char* preset : {"tuned", "apex"}) {
    prl::register_update(preset, prl::Backpropagation::kFlat);
    prl::register_update(preset, prl::Backpropagation::kAutograd);
  }
  return prl::run_benchmarks(argc, argv);
}
