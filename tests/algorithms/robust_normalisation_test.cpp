// Robust statistics against their definition (algorithms/normalisation/robust_bounds.hpp), and the GPU's against them.
#include <torch/torch.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <functional>
#include <vector>

#include "algorithms/normalisation/running_moments.hpp"
#include "algorithms/tensor/tensor_normalisation.hpp"
#include "tests/support/catch2.hpp"
#include "tests/support/owned_learner.hpp"

namespace {

constexpr int kSteps = 614;  // float32's 1 / 614 times 614 is not 1
constexpr float kGamma = 0.99F;
constexpr float kInvalid = -0x1p30F;

// Of the step with this number in the run.
using Signal = std::function<float(int step)>;

float invalid_in(float unit) { return kInvalid * std::max(unit, 1.0F); }

float sign_of(int step) { return step % 2 == 0 ? 1.0F : -1.0F; }

prl::NetworkLayout robust_layout() {
  prl::NetworkSpec spec = prl::test::network_spec(1, 2, prl::ActionKind::kDiscrete, {8}, false, prl::Activation::kTanh);
  spec.normalise_observations = true;
  spec.normalise_rewards = true;
  spec.robust_normalisation = true;
  return prl::NetworkLayout(spec);
}

struct Measured {
  double mean = 0.0;
  double deviation = 0.0;
  double reward_scale = 0.0;
};

// The statistics of one environment after `rounds`. Checks that the tensors' are the same.
Measured measured(int rounds, const Signal& observation, const Signal& reward, int episode_steps = 1) {
  const prl::NetworkLayout layout = robust_layout();
  prl::RunningMoments moments(layout, kGamma, 1);
  const torch::Tensor parameters = torch::ones({static_cast<long>(layout.parameter_count)});
  parameters.narrow(0, static_cast<long>(layout.buffers.offset), 4).zero_();
  const torch::Tensor running = torch::zeros({1}, torch::kFloat64);
  const prl::test::Blocks blocks({.steps = kSteps, .observation_size = 1, .action_size = 1}, 1);
  const prl::TrajectoryView steps = blocks.view().trajectory(0);
  for (int round = 0; round < rounds; ++round) {
    for (int t = 0; t < kSteps; ++t) {
      const int step = round * kSteps + t;
      steps.observations[t] = observation(step);
      steps.rewards[t] = reward(step);
      steps.ends[t] = (step + 1) % episode_steps == 0 ? prl::kTruncated : 0;
    }
    moments.measure(blocks.view(), 1);
    moments.merge();
    prl::update_statistics(layout, parameters, torch::from_blob(steps.observations, {kSteps, 1}),
                           torch::from_blob(steps.rewards, {kSteps, 1}),
                           torch::from_blob(steps.ends, {kSteps, 1}, torch::kUInt8), kGamma, running);
  }
  const Measured result{static_cast<double>(moments.values()[1]), std::sqrt(static_cast<double>(moments.values()[4])),
                        static_cast<double>(moments.reward_scale())};
  const float* const of_tensors = parameters.const_data_ptr<float>();
  CHECK(std::abs(static_cast<double>(of_tensors[layout.buffers.means_offset()]) - result.mean) <=
        1e-3 * result.deviation);
  CHECK(std::sqrt(of_tensors[layout.buffers.variances_offset()]) == Approx(result.deviation).epsilon(1e-3));
  const auto small = static_cast<float>(1.0 / result.reward_scale);
  CHECK(prl::normalised_rewards(layout, parameters, torch::full({1}, small)).item<float>() == Approx(1).epsilon(1e-3));
  return result;
}

}  // namespace

TEST_CASE("An outlier hardly moves robust statistics, in any round and in any unit") {
  const float unit = GENERATE(1e-15F, 1.0F, 1e6F);
  const int invalid_step = GENERATE(0, kSteps + 5);
  const Signal signal = [&](int step) { return step == invalid_step ? invalid_in(unit) : unit * sign_of(step); };
  const Measured seen = measured(8, signal, signal);
  CHECK(std::abs(seen.mean) < 0.01 * static_cast<double>(unit));
  CHECK(seen.deviation == Approx(unit).epsilon(0.06));
  CHECK(1.0 / seen.reward_scale == Approx(unit).epsilon(0.06));
}

TEST_CASE("An outlier among the first values of a sparse signal counts as ten times their size, in any unit") {
  const float unit = GENERATE(1e-15F, 1.0F, 1e6F);
  const int silent_rounds = GENERATE(0, 2);
  const Signal signal = [&](int step) {
    const int since = step - silent_rounds * kSteps;
    if (since == 1) return invalid_in(unit);
    return since >= 0 && since % 10 == 0 ? unit * sign_of(since / 10) : 0.0F;
  };
  const Measured seen = measured(silent_rounds + 1, signal, signal);
  // 62 samples are 1 or -1 units, and the outlier counts as -10.
  const double count = (silent_rounds + 1.0) * kSteps;
  const auto size = static_cast<double>(unit);
  CHECK(seen.mean / size == Approx(-10 / count));
  CHECK(seen.deviation / size == Approx(std::sqrt(162 / count - 100 / (count * count))));
  CHECK(1.0 / seen.reward_scale / size == Approx(162.0 / 72.0));
}

TEST_CASE("A few outliers in a signal that has never varied count as 10") {
  const int first_invalid = GENERATE(0, kSteps);
  const Signal signal = [&](int step) { return step >= first_invalid && step < first_invalid + 7 ? kInvalid : 0.0F; };
  const Measured seen = measured(2, signal, signal);
  CHECK(seen.mean == Approx(-70.0 / (2 * kSteps)));
  CHECK(1.0 / seen.reward_scale == Approx(10));
}

TEST_CASE("A whole round of outliers counts as samples at ten deviations") {
  constexpr int kRounds = 20;
  const Signal signal = [](int step) { return (step >= (kRounds - 1) * kSteps ? kInvalid : 1.0F) * sign_of(step); };
  CHECK(measured(kRounds, signal, signal).deviation ==
        Approx(std::sqrt((kRounds - 1 + 100.0) / kRounds)).epsilon(1e-3));
}

TEST_CASE("Robust statistics follow a range that grows") {
  const float early = GENERATE(0.0F, 1.0F);
  const Signal signal = [&](int step) { return (step < 2 * kSteps ? early : 1000.0F) * sign_of(step); };
  const Measured seen = measured(10, signal, signal);
  CHECK(seen.deviation > 500.0);
  CHECK(1.0 / seen.reward_scale > 500.0);
}

TEST_CASE("The scale of rewards reaches the deviation of a rare jackpot within a few of them") {
  const float jackpot = GENERATE(2000.0F, 500'000.0F);
  const int rounds = jackpot < 1e4F ? 4 : 20;
  const Signal lottery = [&](int step) { return step % kSteps == 0 ? jackpot : 1.0F; };
  const double deviation = static_cast<double>(jackpot) / std::sqrt(kSteps);
  CHECK(1.0 / measured(rounds, sign_of, lottery).reward_scale > deviation / 2);
}

TEST_CASE("A constant has a variance of exactly 0, and rewards with an offset are scaled by their size") {
  const float level = GENERATE(0.1F, 0.9F, 1234.567F);
  const Signal constant = [&](int /*step*/) { return level; };
  const Measured seen = measured(3, constant, constant);
  CHECK(seen.deviation == 0.0);
  CHECK(1.0 / seen.reward_scale == Approx(level));
}

TEST_CASE("A reward at the end of a long episode is scaled by its size") {
  constexpr int kEpisode = 1000;
  const float size = GENERATE(1e-9F, 0.95F);
  const Signal late = [&](int step) { return (step + 1) % kEpisode == 0 ? size : 0.0F; };
  CHECK(1.0 / measured(10, sign_of, late, kEpisode).reward_scale == Approx(size));
}
