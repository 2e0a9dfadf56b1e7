// PPO's learning phase on one round of Pendulum-v1, with the preset's samples, epochs and minibatches.
//
//   ppo/update/PRESET/flat/threads:N        own kernels, backward pass written out; N learner threads, each with a network
//                                           of its own or, where there is one for all, a part of each minibatch
//   ppo/update/PRESET/divided/threads:N     N learner threads on one shard, with the serial result; N doubles up to the cores
//   ppo/update/PRESET/autograd/threads:1    LibTorch's autograd in place of them
//
// The time is that of a whole learning phase, advantages and shuffling included; updates/s counts gradient steps. A
// row fails unless learning has moved a good part of the parameters, and has kept all of them finite.
#include <cmath>
#include <string>
#include <variant>

#include "benchmarks/loops/learned_round.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "parallel/agree/thread_update.hpp"
#include "parallel/transport/usable_cores.hpp"

namespace prl {
namespace {

constexpr std::uint64_t kSeed = 1;
constexpr int kEnvironments = 16;

bool has_learned(std::span<const float> before, std::span<const float> after) {
  std::size_t moved = 0;
  for (std::size_t i = 0; i < before.size(); ++i) {
    if (!std::isfinite(after[i])) return false;
    if (after[i] != before[i]) ++moved;
  }
  // The weights of a ReLU that is never active get no gradient.
  return 2 * moved > before.size();
}

void update(benchmark::State& state, const std::string& preset, Backpropagation backpropagation,
            UpdateThreads sharing) {
  const int threads = sharing.threads;
  PresetNetwork chosen = make_preset_network(preset, "Pendulum-v1", kSeed);
  std::get<PpoSetting>(chosen.preset.setting).backpropagation = backpropagation;
  const int shards = threads_of_a_part(sharing.groups, static_cast<int>(chosen.layout.stacks.size()));
  LearnedRound learned(std::move(chosen), kEnvironments, shards);
  const PresetNetwork& network = learned.network;
  Learner& learner = *learned.learner;
  ThreadUpdate updates(learner, shards, sharing);
  for (auto _ : state) {
    // Every iteration learns from the policy that the samples are of; the copy is a thousandth of the time.
    learned.reset_parameters();
    learner.ingest(learned.round.segment());
    updates.run();
    benchmark::ClobberMemory();
  }
  if (!has_learned(network.parameters.span(), learned.storage.parameters.span())) {
    state.SkipWithError("the updates have not learned");
  }
  set_rate(state, "updates/s", static_cast<double>(state.iterations()) * learner.updates_due());
  label_oversubscribed(state, threads);
  const int samples = std::get<PpoSetting>(network.preset.setting).epochs * network.preset.steps_per_round;
  const int cores = cores_at_work(threads);
  require(state, {.flops = samples * gradient_flops(network.layout) / cores, .cores = cores});
}

void register_update(const std::string& preset, const std::string& how, Backpropagation backpropagation,
                     UpdateThreads sharing) {
  const std::string name = "ppo/update/" + preset + "/" + how + "/threads:" + std::to_string(sharing.threads);
  benchmark::RegisterBenchmark(name.c_str(), update, preset, backpropagation, sharing)
      ->UseRealTime()
      ->Unit(benchmark::kMillisecond);
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  for (const char* preset : {"d4", "sb3", "tuned", "fast"}) {
    prl::register_update(preset, "flat", prl::Backpropagation::kFlat, {.threads = 1});
    prl::register_update(preset, "flat", prl::Backpropagation::kFlat, {.threads = 2, .groups = 2});
    prl::register_update(preset, "autograd", prl::Backpropagation::kAutograd, {.threads = 1});
    for (int threads = 2; threads == 2 || threads <= prl::usable_cores(); threads *= 2) {
      prl::register_update(preset, "divided", prl::Backpropagation::kFlat, {.threads = threads, .groups = 1});
    }
  }
  return prl::run_benchmarks(argc, argv);
}
