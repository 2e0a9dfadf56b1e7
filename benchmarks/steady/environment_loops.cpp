// Stepping, acting and collecting.
#include <atomic>
#include <memory>
#include <stdexcept>
#include <string>

#include "benchmarks/micro/support/preset_network.hpp"
#include "benchmarks/steady/steady_loop.hpp"
#include "core/numerics/random.hpp"
#include "core/policies/policy_kernel.hpp"
#include "core/rollouts/segment.hpp"
#include "core/stepping/vector_env.hpp"
#include "envs/acrobot.hpp"
#include "envs/cartpole.hpp"
#include "envs/mountain_car.hpp"
#include "envs/mountain_car_continuous.hpp"
#include "envs/pendulum.hpp"

namespace prl {
namespace {

constexpr std::uint64_t kSeed = 1;
constexpr int kEnvironments = 64;

template <Environment E>
SteadyLoop stepping() {
  struct Stepped {
    VectorEnv<E> environments{kSeed, 0, kEnvironments};
    AlignedBuffer<float> actions{kEnvironments};
  };
  const auto stepped = std::make_shared<Stepped>();
  Rng rng(kSeed, RandomPurpose::kAction, 0, 0);
  for (float& action : stepped->actions.span()) {
    action = E::kDiscrete ? static_cast<float>(rng.below(E::kActionCount)) : rng.uniform(-2.0F, 2.0F);
  }
  return {"environment/step/" + std::string(E::kName),
          [stepped] { stepped->environments.step(stepped->actions.data()); }};
}

SteadyLoop inference(const std::string& preset, int rows) {
  struct Inferred {
    PresetNetwork network;
    PolicyKernel kernel;
    AlignedBuffer<float> observations, heads, values;
  };
  PresetNetwork network = make_preset_network(preset, "Pendulum-v1", kSeed);
  const NetworkLayout layout = network.layout;
  const auto count = static_cast<std::size_t>(rows);
  const auto inferred = std::make_shared<Inferred>(Inferred{
      std::move(network), PolicyKernel(layout, rows),
      AlignedBuffer<float>(count * static_cast<std::size_t>(layout.spec.observation_size)),
      AlignedBuffer<float>(count * static_cast<std::size_t>(layout.spec.head_size)), AlignedBuffer<float>(count)});
  Rng rng(kSeed, RandomPurpose::kReset, 0, 0);
  for (float& x : inferred->observations.span()) x = rng.uniform(-1.0F, 1.0F);
  return {"policy/forward/" + preset + "/batch:" + std::to_string(rows), [inferred, rows] {
            inferred->kernel.forward(inferred->network.parameters.data(), inferred->observations.data(), rows,
                                     inferred->heads.data(), inferred->values.data());
          }};
}

// A segment of 16 steps of 8 environments, policy included, whose episodes go on from one to the next.
SteadyLoop collecting(const std::string& rule, const std::string& preset, const std::string& environment) {
  constexpr int kSteps = 16;
  constexpr int kActing = 8;
  struct Collected {
    PresetNetwork network;
    SegmentLayout layout;
    AlignedBuffer<std::byte> blocks;
    std::unique_ptr<Actor> actor;
    std::atomic<bool> stop{false};
  };
  PresetNetwork network = make_preset_network(preset, environment, kSeed, rule);
  SegmentLayout layout{kSteps, network.layout.spec.observation_size, network.layout.spec.action_size()};
  const CollectionNeeds needs = needs_of(network.preset.setting);
  if (needs.cut_observations) layout.cut_rows = most_cuts(kSteps, network.environment->info().time_limit);
  layout.action_values = needs.action_values;
  const ExplorationSetting exploration = exploration_of(network.preset.setting, kActing);
  auto actor = network.environment->actors({network.layout, kSeed, {}, exploration})(0, kActing);
  const auto collected = std::make_shared<Collected>(
      std::move(network), layout, AlignedBuffer<std::byte>(layout.block_bytes() * kActing), std::move(actor));
  return {"collect/" + rule + "/" + environment, [collected] {
            const SegmentView segment{collected->layout, collected->blocks.data(), 0, kActing};
            if (!collected->actor->collect(collected->network.parameters.data(), segment, collected->stop)) {
              throw std::runtime_error("collecting was stopped");
            }
          }};
}

}  // namespace

std::vector<SteadyLoop> environment_loops() {
  return {stepping<CartPole<float>>(),
          stepping<Acrobot<float>>(),
          stepping<MountainCar<float>>(),
          stepping<MountainCarContinuous<float>>(),
          stepping<Pendulum<float>>(),
          inference("sb3", 1),
          inference("sb3", 16),
          collecting("ppo", "d4", "Pendulum-v1"),
          collecting("vtrace", "tuned", "CartPole-v1"),
          collecting("dqn", "tuned", "CartPole-v1")};
}

}  // namespace prl
