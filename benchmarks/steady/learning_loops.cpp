// The two phases of a round, algorithm by algorithm: collecting and learning.
#include <algorithm>
#include <atomic>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "algorithms/descriptor.hpp"
#include "benchmarks/loops/learned_round.hpp"
#include "benchmarks/steady/steady_loop.hpp"
#include "parallel/agree/thread_update.hpp"

namespace prl {
namespace {

constexpr std::uint64_t kSeed = LearnedRound::kSeed;
constexpr int kEnvironments = 16;

// A segment of 16 steps of 8 environments, policy included, whose episodes go on from one to the next.
struct CollectingLoop {
  static constexpr int kActing = 8;

  explicit CollectingLoop(PresetNetwork of_preset)
      : network(std::move(of_preset)), round(network, kActing, kSeed), actor(make_actor(network, kActing, kSeed)) {}

  void once() {
    const bool complete = actor->collect(network.parameters.data(), round.segment(), std::atomic<bool>(false));
    if (!complete) throw std::runtime_error("collecting was stopped");
  }

  PresetNetwork network;
  CollectedRound round;
  std::unique_ptr<Actor> actor;
};

SteadyLoop collecting(const std::string& rule, const std::string& preset, const std::string& environment) {
  PresetNetwork network = make_preset_network(preset, environment, kSeed, rule);
  network.preset.steps_per_round = 16 * CollectingLoop::kActing;
  return serial_loop<CollectingLoop>("collect/" + rule + "/" + environment, std::move(network));
}

void shorten(RulePreset& preset) {
  for (const SettingField& field : fields_of(preset.setting)) {
    if (field.name == "epochs") *std::get<int*>(field.value) = 1;
  }
  if (auto* sac = std::get_if<SacSetting>(&preset.setting)) sac->batch = 16;
  if (auto* trpo = std::get_if<TrpoSetting>(&preset.setting)) trpo->cg_steps = 3;
  if (auto* dqn = std::get_if<DqnSetting>(&preset.setting)) dqn->train_every = 32;
}

// `steps_per_round` 0 leaves the preset's.
SteadyLoop learning(Updates updates, const std::string& rule, const std::string& preset, const std::string& environment,
                    int steps_per_round = 0) {
  PresetNetwork network = make_preset_network(preset, environment, kSeed, rule);
  if (updates == Updates::kBrief) shorten(network.preset);
  if (steps_per_round > 0) network.preset.steps_per_round = steps_per_round;
  // So that every counted round has updates.
  for (const SettingField& field : fields_of(network.preset.setting)) {
    if (field.name == "learning_starts") *std::get<int*>(field.value) = 0;
  }
  const auto learned = std::make_shared<LearnedRound>(std::move(network), kEnvironments);
  const std::string name = rule + "/update/" + preset;
  // DQN's rounds are so short that a copy of the parameters would show in their instructions.
  if (rule == "dqn") return {name, [learned] { learned->learn(); }};
  return {name, [learned] { learned->once(); }};
}

// PPO's updates, divided among two threads.
SteadyLoop divided_learning() {
  struct Divided {
    explicit Divided(PresetNetwork network) : learned(std::move(network), kEnvironments) {}

    void once() {
      updates.ingest(learned.round.segment());
      updates.run();
    }

    LearnedRound learned;
    ThreadUpdate updates{*learned.learner, 1, UpdateThreads{.threads = 2, .groups = 1}};
  };
  PresetNetwork network = make_preset_network("d4", "Pendulum-v1", kSeed, "ppo");
  shorten(network.preset);
  network.preset.steps_per_round = 128;
  return parallel_loop<Divided>("ppo/update/d4/divided", std::move(network));
}

}  // namespace

std::vector<SteadyLoop> learning_loops(Updates updates) {
  std::vector<SteadyLoop> loops = {collecting("ppo", "d4", "Pendulum-v1"),
                                   collecting("vtrace", "tuned", "CartPole-v1"),
                                   collecting("dqn", "tuned", "CartPole-v1"),
                                   learning(updates, "ppo", "d4", "Pendulum-v1", 128),
                                   learning(updates, "a2c", "tuned", "CartPole-v1"),
                                   learning(updates, "vtrace", "tuned", "CartPole-v1"),
                                   learning(updates, "reinforce", "baseline", "CartPole-v1"),
                                   learning(updates, "sac", "fast", "Pendulum-v1", 16),
                                   learning(updates, "trpo", "zoo", "Pendulum-v1", 128),
                                   learning(updates, "mappo", "tuned", "simple_spread_v4", 208),
                                   learning(updates, "dqn", "tuned", "CartPole-v1", 64),
                                   learning(updates, "dqn", "apex", "CartPole-v1", 64)};
  // An algorithm without a chosen loop gets one with its first named preset, which follows the default.
  constexpr int kStepsPerRound = 208;
  for (const std::string_view name : rule_names()) {
    const std::string rule(name);
    const auto is_its_loop = [&](const SteadyLoop& loop) { return loop.name.starts_with(rule + "/update/"); };
    if (std::ranges::any_of(loops, is_its_loop)) continue;
    const std::string environment = example_environment(rule);
    const std::string preset(presets_of(rule, environment).at(1).name);
    loops.push_back(learning(updates, rule, preset, environment, kStepsPerRound));
  }
  if (updates == Updates::kWhole) loops.push_back(divided_learning());
  return loops;
}

}  // namespace prl
