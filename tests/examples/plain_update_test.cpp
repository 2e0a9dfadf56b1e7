// The plain PPO's update against prl's, from equal weights and equal data.
#include <torch/torch.h>

// First, for its macro CHECK.
#include "tests/support/torch_reference.hpp"

#include "core/rollouts/episode_end.hpp"
#include "envs/pendulum.hpp"
#include "examples/plain_ppo/training.hpp"
#include "tests/support/catch2.hpp"
#include "tests/support/owned_learner.hpp"

namespace {

// One minibatch holds all of these steps, so the two programs' orders of samples do not matter.
constexpr int kSteps = 4;

std::vector<float> in_layout_of_prl(std::span<const float> weights, const prl::NetworkLayout& layout) {
  std::vector<float> parameters(layout.parameter_count);
  auto next = weights.begin();
  parameters[layout.log_std_offset] = *next++;
  const auto& trunk = layout.stacks.front();
  for (const prl::DenseLayer& layer :
       {trunk[0], trunk[1], layout.policy_head, layout.branches[1][0], layout.value_head}) {
    for (int output = 0; output < layer.outputs; ++output) {
      for (int input = 0; input < layer.inputs; ++input) {
        parameters[layer.weight_offset + static_cast<std::size_t>(input * layer.outputs + output)] = *next++;
      }
    }
    std::copy_n(next, layer.outputs, &parameters[layer.bias_offset]);
    next += layer.outputs;
  }
  REQUIRE(next == weights.end());
  REQUIRE(weights.size() == ::kWeightCount);
  return parameters;
}

// Steps 70 to 73 of each environment's second rollout, of which the second ends an episode.
std::vector<::Step> short_rollout(std::span<const float> weights) {
  ::Worker worker({}, 0);
  std::vector<::Step> whole(::kRoundSteps);
  worker.collect(weights, whole);
  worker.collect(weights, whole);
  std::vector<::Step> rollout;
  for (int environment = 0; environment < ::kEnvironments; ++environment) {
    std::copy_n(whole.begin() + environment * ::kRolloutSteps + 70, kSteps, std::back_inserter(rollout));
  }
  REQUIRE(rollout[1].is_last == 1);
  return rollout;
}

void write_segment(std::span<const ::Step> rollout, prl::test::TorchNetwork& network, const prl::SegmentView& segment) {
  const auto outputs_for = [&](const ::Observation& observation) {
    return network.forward(prl::test::tensor_of(observation.data(), 1, 3, torch::kFloat32));
  };
  for (int index = 0; index < std::ssize(rollout); ++index) {
    const ::Step& step = rollout[static_cast<std::size_t>(index)];
    const prl::TrajectoryView trajectory = segment.trajectory(index / kSteps);
    const int t = index % kSteps;
    const auto [mean, value] = outputs_for(step.observation);
    std::ranges::copy(step.observation, trajectory.observations + 3 * t);
    trajectory.actions[t] = step.action;
    // The first policy has the deviation 1.
    const float noise = step.action - mean.item<float>();
    trajectory.log_probs[t] = -0.5F * noise * noise - 0.5F * std::log(2 * std::numbers::pi_v<float>);
    trajectory.values[t] = value.item<float>();
    trajectory.rewards[t] = step.reward;
    trajectory.bootstrap[t] = outputs_for(step.next_observation).values.item<float>();
    trajectory.ends[t] = step.is_last == 1 ? prl::kTruncated : 0;
  }
}

}  // namespace

TEST_CASE("The plain PPO's update changes the weights as prl's does") {
  const auto presets = prl::presets_of("ppo", "Pendulum-v1", prl::ActionKind::kContinuous);
  const prl::RulePreset& preset = *std::ranges::find(presets, "d4-faithful", &prl::RulePreset::name);
  prl::NetworkSpec spec = preset.network;
  spec.observation_size = 3;
  spec.head_size = 1;
  spec.action_kind = prl::ActionKind::kContinuous;
  spec.value_hidden = {256};
  const prl::NetworkLayout layout(spec);

  ::Learner plain_learner(1, false);
  const std::vector<::Step> rollout = short_rollout(plain_learner.weights());
  const std::vector<float> before = in_layout_of_prl(plain_learner.weights(), layout);
  plain_learner.update(rollout);
  const std::vector<float> plain_after = in_layout_of_prl(plain_learner.weights(), layout);

  prl::test::OwnedRule tuned(spec, preset.setting, {{}, ::kEnvironments, kSteps, 1, 1});
  std::ranges::copy(before, tuned.learner().parameters().begin());
  prl::test::TorchNetwork network(layout, before.data(), torch::kFloat32);
  const prl::test::Blocks blocks(prl::test::segment_layout(spec, kSteps), ::kEnvironments);
  write_segment(rollout, network, blocks.view());
  tuned.learn(blocks.view());

  // prl keeps the statistics of its normalisation after the weights.
  const auto count = static_cast<std::int64_t>(layout.parameter_count - layout.buffers.size());
  const auto change = [&](const float* after) {
    return prl::test::tensor_of(after, 1, count, torch::kFloat64) -
           prl::test::tensor_of(before.data(), 1, count, torch::kFloat64);
  };
  const torch::Tensor expected = change(tuned.parameters());
  CHECK((change(plain_after.data()) - expected).norm().item<double>() < 1e-3 * expected.norm().item<double>());
}

TEST_CASE("The plain Pendulum steps as prl's does, which is compared with Gymnasium's") {
  std::mt19937 generator(1);  // NOLINT(bugprone-random-generator-seed): the test must repeat
  ::Pendulum pendulum;
  pendulum.reset(generator);
  for (int t = 0; t < ::Pendulum::kEpisodeSteps; ++t) {
    const auto [cosine, sine, velocity] = pendulum.observe();
    prl::Pendulum<float>::State state{std::atan2(sine, cosine), velocity};
    const float action = std::normal_distribution(0.0F, 2.0F)(generator);
    CHECK(pendulum.step(action) == Approx(prl::Pendulum<float>::step(state, &action).reward).margin(1e-4));
    CHECK(pendulum.observe()[1] == Approx(std::sin(state.theta)).margin(1e-4));
    CHECK(pendulum.observe()[2] == Approx(state.theta_dot).margin(1e-4));
  }
}
