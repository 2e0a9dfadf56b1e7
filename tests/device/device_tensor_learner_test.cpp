// Learners on tensors that view the kernels' memory, run on the host, against the processor's learners.
#include <torch/torch.h>

#include <algorithm>
#include <cstdint>
#include <span>
#include <stdexcept>
#include <utility>
#include <vector>

// First, for its macro CHECK.
#include "tests/support/torch_reference.hpp"

#include "algorithms/tensor/tensor_learner.hpp"
#include "algorithms/tensor/tensor_rule.hpp"
#include "device/rollouts/policy_rollout_run.hpp"
#include "envs/cartpole.hpp"
#include "envs/pendulum.hpp"
#include "tests/support/catch2.hpp"
#include "tests/support/owned_learner.hpp"
#include "tests/support/relative_distance.hpp"
#include "tests/support/small_run.hpp"

namespace {

using prl::Activation;
using prl::CartPole;
using prl::Pendulum;
using prl::RuleSetting;
using prl::test::network_for;

// Longer than Pendulum-v1's episodes, so that segments have truncations inside.
constexpr int kSteps = 230;
constexpr int kEnvironments = 7;

// |a - b| / |b|, b being the other learner's.
double apart(const std::vector<float>& a, std::span<const float> b) {
  return prl::test::relative_distance(a, std::vector<float>(b.begin(), b.end()));
}

// Two rounds from the same segments. `stale`: parameters move between acting and learning, in both learners alike.
template <prl::Environment E>
void compare_rounds(const RuleSetting& rule, const prl::NetworkSpec& spec, double bound, bool stale = false) {
  const prl::LearnerPlan plan{
      {1, 0, 1}, kEnvironments, kSteps, prl::test::kRunSeed, 4, prl::most_cuts(kSteps, E::kTimeLimit)};
  prl::test::Owned<prl::Learner> processor(spec, plan.shards, [&](const auto& layout, prl::LearnerStorage storage) {
    return prl::make_learner(rule, layout, plan, std::move(storage));
  });
  const auto rollouts =
      prl::policy_rollouts_on_host({E::kName, prl::test::kRunSeed, kEnvironments, kSteps, true}, processor.layout());
  const auto tensors = prl::make_tensor_learner(rule, processor.layout(), plan, *rollouts);
  const prl::test::Blocks blocks(prl::test::segment_layout(spec, kSteps, plan.cut_rows), kEnvironments);
  std::vector<float> gradient(processor.layout().parameter_count), parameters(gradient.size());
  tensors->start(processor.learner().parameters());
  for (int round = 0; round < 2; ++round) {
    rollouts->collect_resident();
    prl::copy_to_blocks(rollouts->segment(), blocks.view());
    if (stale) {
      for (float& x : processor.learner().parameters()) x *= 1.05F;
      tensors->start(processor.learner().parameters());
    }
    processor.learn(blocks.view());
    tensors->learn();
    tensors->copy_gradient(gradient);
    tensors->copy_parameters(parameters);
    CHECK(apart(gradient, processor.learner().gradient(0)) < bound);
    CHECK(apart(parameters, processor.learner().parameters()) < bound);
    // What the next launch acts with.
    CHECK(std::equal(parameters.begin(), parameters.end(), rollouts->resident_parameters()));
  }
}

}  // namespace

TEST_CASE("Tensors lie where the kernels write and read") {
  const prl::NetworkSpec spec = network_for<Pendulum<float>>({64}, false, Activation::kTanh);
  const prl::NetworkLayout layout(spec);
  const auto rollouts = prl::policy_rollouts_on_host({"Pendulum-v1", 1, 3, 5, true}, layout);
  const prl::TimeMajorSegment& memory = rollouts->resident_segment();
  const prl::SegmentTensors seen(memory, torch::kCPU);
  CHECK(seen.observations.data_ptr<float>() == memory.observations);
  CHECK(seen.actions.data_ptr<float>() == memory.actions);
  CHECK(seen.log_probs.data_ptr<float>() == memory.log_probs);
  CHECK(seen.values.data_ptr<float>() == memory.values);
  CHECK(seen.cut_observations.data_ptr<float>() == memory.cut_observations);
  CHECK(seen.ends.data_ptr<std::uint8_t>() == memory.ends);
  const prl::TensorNetwork network(layout, rollouts->resident_parameters());
  for (const prl::TensorNetwork::Layer& layer : network.layers()) {
    CHECK(layer.weight.data_ptr<float>() == rollouts->resident_parameters() + layer.place.weight_offset);
    CHECK(layer.bias.data_ptr<float>() == rollouts->resident_parameters() + layer.place.bias_offset);
  }
  CHECK(network.log_std().data_ptr<float>() == rollouts->resident_parameters() + layout.log_std_offset);
}

TEST_CASE("PPO on tensors takes the processor's minibatches to its parameters but for rounding") {
  prl::PpoSetting ppo;
  ppo.epochs = 3;
  ppo.minibatch = 200;  // does not divide a round
  ppo.learning_rate = 1e-3F;
  ppo.anneal_learning_rate = true;
  ppo.loss.entropy_coefficient = 0.01F;
  compare_rounds<CartPole<float>>(ppo, network_for<CartPole<float>>({64, 64}, false, Activation::kTanh), 1e-4);
  ppo.loss.clip_value = true;
  ppo.normalise_advantages = false;
  compare_rounds<Pendulum<float>>(ppo, network_for<Pendulum<float>>({64}, true, Activation::kRelu), 1e-4, true);
}

TEST_CASE("A2C on tensors has the processor's gradient and step but for rounding") {
  prl::A2cSetting a2c;
  a2c.targets.lambda = 0.9F;
  a2c.learner.loss.entropy_coefficient = 0.01F;
  compare_rounds<CartPole<float>>(a2c, network_for<CartPole<float>>({64, 64}, true, Activation::kTanh), 1e-4);
  a2c.learner.optimiser.kind = prl::OptimiserKind::kAdam;
  a2c.learner.optimiser.anneal_learning_rate = true;
  compare_rounds<Pendulum<float>>(a2c, network_for<Pendulum<float>>({64, 64}, false, Activation::kTanh), 1e-4);
}

TEST_CASE("V-trace on tensors corrects for the policy that acted as the processor does") {
  prl::VtraceSetting vtrace;
  vtrace.targets = {0.95F, 1.1F, 0.9F, true};
  compare_rounds<CartPole<float>>(vtrace, network_for<CartPole<float>>({64, 64}, false, Activation::kTanh), 1e-4, true);
  compare_rounds<Pendulum<float>>(vtrace, network_for<Pendulum<float>>({64, 64}, true, Activation::kTanh), 1e-4, true);
  vtrace.targets.correct = false;
  compare_rounds<Pendulum<float>>(vtrace, network_for<Pendulum<float>>({64}, false, Activation::kTanh), 1e-4, true);
}

TEST_CASE("Rules that have no learner on tensors are refused") {
  const prl::NetworkLayout layout(network_for<CartPole<float>>({64}, false, Activation::kTanh));
  const auto rollouts = prl::policy_rollouts_on_host({"CartPole-v1", 1, 3, 5}, layout);
  CHECK_THROWS_AS(prl::make_tensor_learner(prl::DqnSetting{}, layout, {}, *rollouts), std::invalid_argument);
}
