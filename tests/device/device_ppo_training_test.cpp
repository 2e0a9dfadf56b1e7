// Whole rounds of PPO by the device's kernels, run on the host, against the processor's actors and learner.
#include "device/learning/ppo_training_run.hpp"

#include <cstddef>
#include <stdexcept>
#include <vector>

#include "core/rollouts/episode_returns.hpp"
#include "envs/cartpole.hpp"
#include "envs/pendulum.hpp"
#include "tests/support/catch2.hpp"
#include "tests/support/owned_learner.hpp"
#include "tests/support/relative_distance.hpp"
#include "tests/support/small_run.hpp"

namespace {

using prl::Activation;
using prl::PpoTrainingSetting;
using prl::ThreadOrder;

PpoTrainingSetting setting_of(std::string_view environment, const prl::PpoSetting& ppo, int environments, int steps,
                              std::uint64_t total_rounds) {
  PpoTrainingSetting setting{environment, prl::test::kRunSeed, environments, steps};
  setting.learning_rate = ppo.learning_rate;
  setting.anneal_learning_rate = ppo.anneal_learning_rate;
  setting.total_rounds = total_rounds;
  setting.gamma = ppo.gamma;
  setting.gae_lambda = ppo.gae_lambda;
  setting.loss = ppo.loss;
  setting.epochs = ppo.epochs;
  setting.minibatch = ppo.minibatch;
  setting.max_gradient_norm = ppo.max_gradient_norm;
  setting.normalise_advantages = ppo.normalise_advantages;
  return setting;
}

// Rounds whose only minibatch is the round, so that the order of its rows is no matter.
template <typename E>
void compare_rounds(const prl::NetworkSpec& spec) {
  prl::test::LearnerCase c{spec, {}, 29, 12, 4};
  c.setting.epochs = 3;
  c.setting.minibatch = c.environments * c.steps;
  c.setting.learning_rate = 1e-3F;
  c.setting.anneal_learning_rate = true;
  c.setting.loss.entropy_coefficient = 0.01F;
  prl::test::OwnedLearner learner(c, {1, 0, 1});
  prl::test::SerialRun<E> actors(spec, c.environments, c.steps);
  const PpoTrainingSetting setting = setting_of(E::kName, c.setting, c.environments, c.steps, 4);
  const auto forwards = prl::ppo_training_on_host(setting, learner.layout(), learner.parameters());
  const auto backwards =
      prl::ppo_training_on_host(setting, learner.layout(), learner.parameters(), ThreadOrder::kBackwards);
  prl::EpisodeReturns episodes(c.environments, std::nullopt);
  for (int round = 0; round < 2; ++round) {
    const prl::SegmentView& segment = actors.collect(learner.parameters());
    double returns = 0.0;
    const std::vector<double> ended = episodes.finish(segment);
    for (const double value : ended) returns += value;
    learner.learn(segment);
    forwards->round();
    backwards->round();
    CHECK(prl::test::relative_distance(forwards->parameters(), learner.parameter_copy()) < 2e-5);
    CHECK((forwards->parameters() == backwards->parameters()));
    CHECK(forwards->episodes().count == static_cast<long>(ended.size()));
    CHECK(forwards->episodes().return_sum == Approx(returns));
  }
}

// As a program for the first two releases has it.
struct WholeRounds final : prl::PpoTrainingRun {
  double round() override { return 2.0; }
  prl::EndedEpisodes episodes() override { return {}; }
  std::vector<float> parameters() const override { return {}; }
};

}  // namespace

TEST_CASE("A training run may override the whole round in place of its halves") {
  WholeRounds run;
  CHECK(run.collect() + run.learn() == run.round());
}

TEST_CASE("Rounds end in the learner's parameters but for rounding") {
  compare_rounds<prl::CartPole<float>>(
      prl::test::network_for<prl::CartPole<float>>({64, 64}, false, Activation::kTanh));
  compare_rounds<prl::Pendulum<float>>(prl::test::network_for<prl::Pendulum<float>>({64}, true, Activation::kRelu));
}

TEST_CASE("CartPole-v1 is learned by the kernels") {
  const prl::NetworkSpec spec = prl::test::network_for<prl::CartPole<float>>({64}, false, Activation::kTanh);
  const prl::NetworkLayout layout(spec);
  std::vector<float> parameters(layout.parameter_count);
  prl::initialise_parameters(layout, 1, parameters);
  prl::PpoSetting ppo;
  ppo.learning_rate = 3e-3F;
  ppo.epochs = 4;
  ppo.minibatch = 512;
  const auto run = prl::ppo_training_on_host(setting_of("CartPole-v1", ppo, 64, 32, 15), layout, parameters.data());
  double first = 0.0, last = 0.0;
  for (int round = 0; round < 15; ++round) {
    run->round();
    const prl::EndedEpisodes ended = run->episodes();
    REQUIRE(ended.count > 0);
    last = ended.return_sum / static_cast<double>(ended.count);
    if (round == 0) first = last;
  }
  CHECK(first < 30.0);
  CHECK(last > 3.0 * first);
}

TEST_CASE("Trainings that cannot be are refused") {
  const prl::NetworkLayout wide(prl::test::network_for<prl::CartPole<float>>({256, 256}, false, Activation::kTanh));
  const std::vector<float> of_wide(wide.parameter_count);
  CHECK_THROWS_AS(prl::ppo_training_on_host({"CartPole-v1", 1, 4, 4}, wide, of_wide.data()), std::invalid_argument);
  const prl::NetworkLayout layout(prl::test::network_for<prl::CartPole<float>>({64, 64}, false, Activation::kTanh));
  const std::vector<float> parameters(layout.parameter_count);
  CHECK_THROWS_AS(prl::ppo_training_on_host({"CartPole-v9", 1, 4, 4}, layout, parameters.data()),
                  std::invalid_argument);
  CHECK_THROWS_AS(prl::ppo_training_on_host({"CartPole-v1", 1, 4, 0}, layout, parameters.data()),
                  std::invalid_argument);
  CHECK_THROWS_AS(prl::ppo_training_on_host({"CartPole-v1", 1, 1 << 20, 1 << 12}, layout, parameters.data()),
                  std::invalid_argument);
}
