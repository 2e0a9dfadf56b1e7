// The learning phase of a round, rule by rule, and what it is made of.
#include <algorithm>
#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "algorithms/descriptor.hpp"
#include "algorithms/optimisers/optimiser.hpp"
#include "algorithms/returns/discounted_returns.hpp"
#include "algorithms/returns/generalised_advantage.hpp"
#include "algorithms/returns/vtrace.hpp"
#include "benchmarks/micro/support/learned_round.hpp"
#include "benchmarks/micro/support/made_up_trajectory.hpp"
#include "benchmarks/steady/brief_loops.hpp"
#include "benchmarks/steady/steady_loop.hpp"
#include "parallel/agree/thread_update.hpp"
#include "parallel/schedule/own_updates.hpp"

namespace prl {
namespace {

constexpr std::uint64_t kSeed = 1;
constexpr int kEnvironments = 16;

// The updates of a round as the central learner makes them.
void learn(Learner& learner, const SegmentView& segment) {
  learner.ingest(segment);
  take_own_updates(learner);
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
SteadyLoop learning(bool brief, const std::string& rule, const std::string& preset, const std::string& environment,
                    int steps_per_round = 0) {
  PresetNetwork network = make_preset_network(preset, environment, kSeed, rule);
  if (brief) shorten(network.preset);
  if (steps_per_round > 0) network.preset.steps_per_round = steps_per_round;
  // So that every counted round has updates.
  for (const SettingField& field : fields_of(network.preset.setting)) {
    if (field.name == "learning_starts") *std::get<int*>(field.value) = 0;
  }
  const auto learned = std::make_shared<LearnedRound>(std::move(network), kEnvironments);
  return {rule + "/update/" + preset, [learned] { learned->once(); }};
}

// PPO's updates, divided among two threads.
SteadyLoop divided_learning() {
  struct Divided {
    explicit Divided(PresetNetwork network) : learned(std::move(network), kEnvironments) {}

    LearnedRound learned;
    ThreadUpdate updates{*learned.learner, 1, UpdateThreads{.threads = 2, .groups = 1}};
  };
  PresetNetwork network = make_preset_network("d4", "Pendulum-v1", kSeed, "ppo");
  shorten(network.preset);
  network.preset.steps_per_round = 128;
  const auto divided = std::make_shared<Divided>(std::move(network));
  const auto once = [divided] {
    divided->updates.ingest(divided->learned.round.segment());
    divided->updates.run();
  };
  return {"ppo/update/d4/divided", once, true};
}

// DQN's round adds to its replay, so its segment is collected with exploration and with what the replay needs.
SteadyLoop replayed(bool brief, const std::string& preset) {
  constexpr int kSteps = 4;
  struct Replayed {
    PresetNetwork network;
    SegmentLayout layout;
    AlignedBuffer<std::byte> blocks;
    AlignedBuffer<float> gradient;
    std::unique_ptr<Learner> learner;
  };
  const auto r = std::make_shared<Replayed>(
      Replayed{make_preset_network(preset, "CartPole-v1", kSeed, "dqn"), {}, {}, {}, nullptr});
  // So that every counted round has updates.
  std::get<DqnSetting>(r->network.preset.setting).learning_starts = 0;
  if (brief) shorten(r->network.preset);
  const NetworkLayout& network = r->network.layout;
  const CollectionNeeds needs = needs_of(r->network.preset.setting);
  r->layout = {kSteps, network.spec.observation_size, network.spec.action_size()};
  if (needs.cut_observations) r->layout.cut_rows = most_cuts(kSteps, r->network.environment->info().time_limit);
  r->layout.action_values = needs.action_values;
  r->blocks = AlignedBuffer<std::byte>(r->layout.block_bytes() * kEnvironments);
  r->gradient = AlignedBuffer<float>(network.parameter_count);
  const ExplorationSetting exploration = exploration_of(r->network.preset.setting, kEnvironments);
  const auto actor = r->network.environment->actors({network, kSeed, {}, exploration})(0, kEnvironments);
  const SegmentView segment{r->layout, r->blocks.data(), 0, kEnvironments};
  actor->collect(r->network.parameters.data(), segment, std::atomic<bool>(false));
  r->learner = make_learner(r->network.preset.setting, network, {{}, kEnvironments, kSteps, kSeed, 1},
                            {r->network.parameters.span(), {r->gradient.span()}});
  return {"dqn/update/" + preset, [r, segment] { learn(*r->learner, segment); }};
}

template <typename Compute>
SteadyLoop targets(const std::string& rule, Compute compute) {
  constexpr int kSteps = 1024;
  const auto columns = std::make_shared<MadeUpTrajectory>(kSteps);
  return {"returns/" + rule, [columns, compute] { compute(*columns, kSteps); }};
}

SteadyLoop stepping(const std::string& name, OptimiserKind kind) {
  constexpr std::size_t kParameters = 10'000;
  struct Stepped {
    AlignedBuffer<float> parameters, gradient;
    Optimiser optimiser;
  };
  OptimiserSetting setting;
  setting.kind = kind;
  const auto stepped = std::make_shared<Stepped>(Stepped{
      AlignedBuffer<float>(kParameters), AlignedBuffer<float>(kParameters), Optimiser(kParameters, setting, 1)});
  std::fill(stepped->gradient.span().begin(), stepped->gradient.span().end(), 1e-3F);
  return {"step/" + name, [stepped] {
            stepped->optimiser.step({0, kParameters}, stepped->parameters.span(), stepped->gradient.span(), 1.0);
            stepped->optimiser.finish_update();
          }};
}

std::vector<SteadyLoop> chosen_loops(bool brief) {
  return {
      learning(brief, "ppo", "d4", "Pendulum-v1", 128),
      learning(brief, "a2c", "tuned", "CartPole-v1"),
      learning(brief, "vtrace", "tuned", "CartPole-v1"),
      learning(brief, "reinforce", "baseline", "CartPole-v1"),
      learning(brief, "sac", "fast", "Pendulum-v1", 16),
      learning(brief, "trpo", "zoo", "Pendulum-v1", 128),
      learning(brief, "mappo", "tuned", "simple_spread_v4", 208),
      replayed(brief, "tuned"),
      replayed(brief, "apex"),
      targets("gae", [](MadeUpTrajectory& c,
                        int steps) { generalised_advantage(c.view(), steps, 0.99F, 0.95F, c.advantages, c.returns); }),
      targets("vtrace",
              [](MadeUpTrajectory& c, int steps) {
                vtrace({c.rewards.data(), c.ends.data(), c.log_ratios.data(), c.values.data(), c.bootstrap.data()},
                       steps, {}, c.returns, c.advantages);
              }),
      targets("discounted",
              [](MadeUpTrajectory& c, int steps) {
                discounted_returns(c.view(), steps, 0.99F, ReturnKind::kRewardToGo, c.returns);
              }),
      stepping("adam", OptimiserKind::kAdam),
      stepping("rmsprop", OptimiserKind::kRmsProp)};
}

// An algorithm without a chosen loop gets one with its first named preset, which follows the default.
std::vector<SteadyLoop> all_loops(bool brief) {
  constexpr int kStepsPerRound = 208;
  std::vector<SteadyLoop> loops = chosen_loops(brief);
  for (const std::string_view name : rule_names()) {
    const std::string rule(name);
    const auto is_its_loop = [&](const SteadyLoop& loop) { return loop.name.starts_with(rule + "/update/"); };
    if (std::ranges::any_of(loops, is_its_loop)) continue;
    const std::string environment = example_environment(rule);
    const std::string preset(presets_of(rule, environment).at(1).name);
    loops.push_back(learning(brief, rule, preset, environment, kStepsPerRound));
  }
  return loops;
}

}  // namespace

std::vector<SteadyLoop> learning_loops() {
  std::vector<SteadyLoop> loops = all_loops(false);
  loops.push_back(divided_learning());
  return loops;
}

std::vector<SteadyLoop> brief_learning_loops() { return all_loops(true); }

}  // namespace prl
