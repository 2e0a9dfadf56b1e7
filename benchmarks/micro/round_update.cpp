// Learning of SAC, TRPO, and PPO with several agents, an LSTM or masks, on one thread.
//
//   sac/update/PRESET      one update of policy, critics and temperature on Pendulum-v1; zoo is 256x256 with batches of 256
//   trpo/update/zoo        a round of Acrobot-v1: gradient, conjugate gradient, line search and the value network's epochs
//   ippo|mappo/update/tuned   a round of simple_spread_v4
//   ppo/update/lstm        a round of CartPole-v1
//   ppo/update/masks       a round of Gymnasium's Taxi, with preset sb3
#include <string>
#include <variant>

#include "algorithms/descriptor.hpp"
#include "benchmarks/loops/learned_round.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "core/simulator.hpp"

namespace prl {
namespace {

// The floating-point operations of an MLP's passes for one sample.
struct PassFlops {
  PassFlops(const std::vector<DenseLayer>& hidden, const DenseLayer& head)
      : forward(2.0 * static_cast<double>(head.weight_count())) {
    for (const DenseLayer& layer : hidden) forward += 2.0 * static_cast<double>(layer.weight_count());
    inputs = forward - 2.0 * static_cast<double>(hidden.front().weight_count());
  }

  double gradient() const { return 2.0 * forward + inputs; }

  double forward;
  double inputs = 0.0;  // derivatives by the hidden layers' outputs
};

void sac(benchmark::State& state, const std::string& preset) {
  PresetNetwork network = make_preset_network(preset, "Pendulum-v1", LearnedRound::kSeed, "sac");
  network.preset.steps_per_round = 4096;
  LearnedRound learned(std::move(network), 16);
  const NetworkLayout& layout = learned.network.layout;
  const std::span<const float> gradient = learned.learner->gradient(0);
  learned.learner->ingest(learned.round.segment());
  while (state.KeepRunning()) {
    learned.learner->compute_gradient(0, 0);
    learned.learner->apply_gradient({0, gradient.size()}, gradient, 0.0);
    learned.learner->finish_update();
  }
  set_rate(state, "updates/s", static_cast<double>(state.iterations()));
  const PassFlops policy(layout.stacks.front(), layout.policy_head);
  const PassFlops critic(layout.critics.front().hidden, layout.critics.front().head);
  // Only the smaller critic has to be differentiated by a row's action.
  const double row =
      policy.forward + policy.gradient() + 2.0 * critic.gradient() + 4.0 * critic.forward + critic.inputs;
  require(state, {.flops = std::get<SacSetting>(learned.network.preset.setting).batch * row});
}

void trpo(benchmark::State& state) {
  LearnedRound learned(make_preset_network("zoo", "Acrobot-v1", LearnedRound::kSeed, "trpo"), 2);
  while (state.KeepRunning()) learned.once();
  const NetworkLayout& layout = learned.network.layout;
  const auto& setting = std::get<TrpoSetting>(learned.network.preset.setting);
  const int samples = learned.network.preset.steps_per_round;
  set_rate(state, "samples/s", static_cast<double>(state.iterations()) * samples);
  const PassFlops policy(layout.stacks.front(), layout.policy_head);
  const PassFlops value(layout.stacks.back(), layout.value_head);
  // Conjugate gradient may end early. A product is a tangent pass and a backward pass.
  const int products =
      std::min(setting.cg_steps, learned.learner->updates_due() - setting.epochs * samples / setting.minibatch - 2);
  const double row = policy.gradient() + products * 2.0 * (policy.forward + policy.inputs) + policy.forward;
  require(state, {.flops = samples * (row + setting.epochs * value.gradient())});
}

void ppo_round(benchmark::State& state, PresetNetwork network, int environments) {
  LearnedRound learned(std::move(network), environments);
  while (state.KeepRunning()) learned.once();
  const NetworkLayout& layout = learned.network.layout;
  const double samples = static_cast<double>(learned.network.preset.steps_per_round) * std::max(1, layout.spec.agents);
  set_rate(state, "samples/s", static_cast<double>(state.iterations()) * samples);
  const double rows = static_cast<double>(learned.learner->updates_due()) *
                      descriptor_of(learned.network.preset.setting).capabilities.minibatch;
  require(state, {.flops = rows * gradient_flops(layout)});
}

void agents(benchmark::State& state, const std::string& rule) {
  ppo_round(state, make_preset_network("tuned", "simple_spread_v4", LearnedRound::kSeed, rule), 32);
}

void lstm(benchmark::State& state) {
  ppo_round(state, make_preset_network("lstm", "CartPole-v1", LearnedRound::kSeed), 16);
}

void masks(benchmark::State& state) try {
  ppo_round(state, make_preset_network("sb3", "gym:Taxi-v4", LearnedRound::kSeed), 16);
} catch (const EnvironmentError& error) {
  state.SkipWithError(error.what());
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  for (const std::string preset : {"zoo", "fast"})
    benchmark::RegisterBenchmark(("sac/update/" + preset).c_str(), prl::sac, preset)->Unit(benchmark::kMicrosecond);
  benchmark::RegisterBenchmark("trpo/update/zoo", prl::trpo)->Unit(benchmark::kMicrosecond);
  for (const std::string rule : {"ippo", "mappo"})
    benchmark::RegisterBenchmark((rule + "/update/tuned").c_str(), prl::agents, rule)->Unit(benchmark::kMicrosecond);
  benchmark::RegisterBenchmark("ppo/update/lstm", prl::lstm)->Unit(benchmark::kMicrosecond);
  benchmark::RegisterBenchmark("ppo/update/masks", prl::masks)->Unit(benchmark::kMicrosecond);
  return prl::run_benchmarks(argc, argv);
}
