// A learner that normalises, against a plain one that is given data normalised by the definition.
#include <algorithm>
#include <cmath>
#include <numeric>
#include <vector>

#include "algorithms/normalisation/running_moments.hpp"
#include "algorithms/returns/explained_variance.hpp"
#include "tests/support/catch2.hpp"
#include "tests/support/owned_learner.hpp"

namespace {

constexpr int kSteps = 200;

struct Samples {
  std::vector<double> values;

  double mean() const {
    return std::accumulate(values.begin(), values.end(), 0.0) / static_cast<double>(values.size());
  }
  double variance() const {
    const double centre = mean();
    double squares = 0.0;
    for (const double value : values) squares += (value - centre) * (value - centre);
    return squares / static_cast<double>(values.size());
  }
};

float standardised(float value, double mean, double variance) {
  return static_cast<float>(std::clamp((static_cast<double>(value) - mean) / std::sqrt(variance + 1e-8), -10.0, 10.0));
}

}  // namespace

TEST_CASE("Statistics are those of all samples so far, and learning is that from normalised data") {
  prl::NetworkSpec spec = prl::test::network_spec(1, 2, prl::ActionKind::kDiscrete, {8}, false, prl::Activation::kTanh);
  prl::A2cSetting setting;
  setting.learner.gamma = 0.5F;
  const prl::LearnerPlan plan{{1, 0, 1}, 1, kSteps};
  prl::test::OwnedRule plain(spec, setting, plan);
  spec.normalise_observations = spec.normalise_rewards = true;
  prl::test::OwnedRule normalising(spec, setting, plan);
  const prl::test::Blocks blocks({.steps = kSteps, .observation_size = 1, .action_size = 1}, 1);
  const prl::TrajectoryView steps = blocks.view().trajectory(0);
  prl::Rng rng(1, prl::RandomPurpose::kTable, 0, 0);
  Samples observations;
  Samples returns;
  double discounted = 0.0;
  for (int round = 0; round < 4; ++round) {
    const double mean = round == 0 ? 0.0 : observations.mean();
    const double variance = round == 0 ? 1.0 : observations.variance();
    for (int t = 0; t < kSteps; ++t) {
      // The outliers of the last round are clipped.
      const float outlier = round == 3 && t == 7 ? 1e4F : 0.0F;
      steps.observations[t] = 5.0F * static_cast<float>(round) + 3.0F * rng.normal() + outlier;
      steps.rewards[t] = 50.0F + 20.0F * rng.normal() + outlier;
      steps.actions[t] = static_cast<float>(rng.below(2));
      steps.ends[t] = t % 9 == 8 ? prl::kTruncated : 0;
      observations.values.push_back(static_cast<double>(steps.observations[t]));
      returns.values.push_back(0.5 * discounted + static_cast<double>(steps.rewards[t]));
      discounted = steps.ends[t] != 0 ? 0.0 : returns.values.back();
    }
    normalising.learn(blocks.view());
    const float* buffer = normalising.parameters() + normalising.layout().buffers.offset;
    for (const double expected :
         {(round + 1.0) * kSteps, observations.mean(), returns.mean(), observations.variance(), returns.variance()}) {
      CHECK(*buffer == Approx(expected));
      ++buffer;
    }
    const double return_variance = returns.variance();
    for (int t = 0; t < kSteps; ++t) {
      steps.observations[t] = standardised(steps.observations[t], mean, variance);
      steps.rewards[t] = standardised(steps.rewards[t], 0.0, return_variance);
    }
    plain.learn(blocks.view());
    for (std::size_t i = 0; i < plain.layout().parameter_count; ++i) {
      REQUIRE(normalising.learner().gradient(0)[i] == Approx(plain.learner().gradient(0)[i]).margin(1e-4));
    }
  }
}

TEST_CASE("Explained variance ignores an offset, and constant returns have none") {
  prl::ExplainedVariance halved;
  prl::ExplainedVariance constant;
  for (const float target : {1.0F, 4.0F, -2.0F}) {
    halved.add(target, 0.5F * target + 9.0F);
    constant.add(0.1F, target);
  }
  CHECK(halved.value().value_or(0.0) == Approx(0.75));
  CHECK_FALSE(constant.value().has_value());
}

TEST_CASE("A batch continues each worker's discounted returns, wherever its rollouts lie") {
  prl::NetworkSpec spec = prl::test::network_spec(1, 2, prl::ActionKind::kDiscrete, {8}, false, prl::Activation::kTanh);
  spec.normalise_rewards = true;
  prl::RunningMoments moments(prl::NetworkLayout(spec), 0.5F, 3);
  const prl::test::Blocks blocks({.steps = 1, .observation_size = 1, .action_size = 1}, 3);
  for (int i = 0; i < 3; ++i) {
    blocks.view().trajectory(i).rewards[0] = static_cast<float>(2U << static_cast<unsigned>(i));
    blocks.view().trajectory(i).ends[0] = 0;
  }
  const std::vector<int> workers{2, 0, 2};
  moments.measure(blocks.view().from_workers(workers), GENERATE(1, 3));
  const std::span<const double> returns = moments.discounted_returns();
  CHECK(std::vector(returns.begin(), returns.end()) == std::vector{4.0, 0.0, 0.5 * 2 + 8});
}
