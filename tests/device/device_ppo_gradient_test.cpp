// PPO's gradient and step on the device, run on the host, against the processor's network, loss and optimiser.
#include "device/learning/ppo_gradient.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "algorithms/networks/flat_network.hpp"
#include "algorithms/optimisers/adam.hpp"
#include "algorithms/optimisers/gradient_step.hpp"
#include "algorithms/ppo/ppo_loss.hpp"
#include "device/learning/adam_step.hpp"
#include "device/learning/advantage_moments.hpp"
#include "device/platform/host_place.hpp"
#include "device/rollouts/policy_rollout_run.hpp"
#include "envs/acrobot.hpp"
#include "envs/cartpole.hpp"
#include "envs/pendulum.hpp"
#include "tests/support/catch2.hpp"
#include "tests/support/relative_distance.hpp"
#include "tests/support/small_run.hpp"
#include "tests/support/whole_ppo_loss.hpp"

namespace {

using prl::Activation;
using prl::NetworkSpec;
using prl::ThreadOrder;

constexpr int kEnvironments = 37;
constexpr int kSteps = 9;
constexpr std::uint32_t kRows = kEnvironments * kSteps;
constexpr std::uint32_t kBegin = 20;
constexpr std::uint32_t kMinibatch = 300;  // two whole tiles and one of 44 rows

// A segment, targets that are no network's, and parameters that have moved since, so that ratios are clipped in some rows.
template <typename E>
struct MadeUp {
  explicit MadeUp(const NetworkSpec& spec)
      : layout(spec), parameters(prl::test::random_parameters(layout)), advantages(kRows), returns(kRows) {
    run = prl::policy_rollouts_on_host({E::kName, prl::test::kRunSeed, kEnvironments, kSteps}, layout);
    run->collect(parameters.data());
    prl::Rng rng(5, prl::RandomPurpose::kInitialisation, 0, 0);
    for (std::size_t row = 0; row < kRows; ++row) {
      advantages[row] = 0.5F + rng.normal();
      returns[row] = run->segment().values[row] + rng.normal();
    }
    for (float& p : parameters.span()) p *= 1.0F + 0.25F * rng.normal();
  }

  prl::NetworkLayout layout;
  prl::AlignedBuffer<float> parameters;
  std::vector<float> advantages, returns;
  std::unique_ptr<prl::PolicyRolloutRun> run;
};

const prl::PpoLossSetting kLoss{0.02F, 0.7F, 0.03F, true};

template <typename E>
std::vector<float> gradient_of_kernels(MadeUp<E>& made, std::int32_t blocks, ThreadOrder order) {
  const prl::RowShuffle shuffle(3, 1, kRows);
  const prl::HostPlace place(order);
  std::array<float, 2> moments{0.4F, 1.25F};
  const std::size_t count = made.layout.parameter_count;
  std::vector<float> partial(count * static_cast<std::size_t>(blocks), NAN);
  std::vector<float> gradient(count, NAN);
  prl::PpoGradient<E> kernel{prl::rollout_network(made.layout),
                             kLoss,
                             made.parameters.data(),
                             made.run->segment(),
                             made.advantages.data(),
                             made.returns.data(),
                             moments.data(),
                             {shuffle, kBegin, kMinibatch},
                             blocks,
                             partial.data()};
  place.for_blocks(blocks, kernel.shared_bytes(), kernel);
  place.for_threads(static_cast<std::int64_t>(count), prl::PartialSum{partial.data(), blocks, count, gradient.data()});
  return gradient;
}

template <typename E>
std::vector<float> gradient_of_learner(const MadeUp<E>& made) {
  const prl::RowShuffle shuffle(3, 1, kRows);
  const prl::TimeMajorSegment& segment = made.run->segment();
  std::vector<float> observations, actions, log_probs, values, advantages, returns;
  for (std::uint32_t n = 0; n < kMinibatch; ++n) {
    const std::size_t row = shuffle.row(kBegin + n);
    for (std::size_t k = 0; k < E::kObservationSize; ++k) {
      observations.push_back(segment.observations[row * E::kObservationSize + k]);
    }
    for (std::size_t k = 0; k < E::kActionSize; ++k) actions.push_back(segment.actions[row * E::kActionSize + k]);
    log_probs.push_back(segment.log_probs[row]);
    values.push_back(segment.values[row]);
    advantages.push_back((made.advantages[row] - 0.4F) * 1.25F);
    returns.push_back(made.returns[row]);
  }
  const NetworkSpec& spec = made.layout.spec;
  const auto outputs = static_cast<std::size_t>(spec.head_size) * kMinibatch;
  std::vector<float> heads(outputs), d_heads(outputs), now(kMinibatch), d_values(kMinibatch);
  std::vector<float> gradient(made.layout.parameter_count);
  prl::FlatNetwork network(made.layout, kMinibatch);
  network.forward(made.parameters.data(), observations.data(), kMinibatch, heads.data(), now.data());
  const prl::PpoRows rows{kMinibatch,       kMinibatch,    heads.data(),      now.data(),    actions.data(),
                          log_probs.data(), values.data(), advantages.data(), returns.data()};
  const prl::PpoLossTerms terms =
      prl::ppo_loss(spec, kLoss, rows, made.parameters.data() + made.layout.log_std_offset, d_heads.data(),
                    d_values.data(), gradient.data() + made.layout.log_std_offset);
  CHECK(terms.clip_fraction > 0.05);
  CHECK(terms.clip_fraction < 0.97);
  network.backward(made.parameters.data(), d_heads.data(), d_values.data(), gradient);
  return gradient;
}

template <typename E>
void compare(const NetworkSpec& spec) {
  MadeUp<E> made(spec);
  const std::vector<float> expected = gradient_of_learner(made);
  const std::vector<float> one = gradient_of_kernels(made, 1, ThreadOrder::kForwards);
  CHECK(prl::test::relative_distance(one, expected) < 1e-5);
  CHECK((one == gradient_of_kernels(made, 1, ThreadOrder::kBackwards)));
  for (const std::int32_t blocks : {2, 3}) {
    const std::vector<float> several = gradient_of_kernels(made, blocks, ThreadOrder::kForwards);
    CHECK(prl::test::relative_distance(several, expected) < 1e-5);
    CHECK((several == gradient_of_kernels(made, blocks, ThreadOrder::kBackwards)));
  }
}

}  // namespace

TEST_CASE("A minibatch's gradient is the learner's, by discrete and continuous actions") {
  compare<prl::CartPole<float>>(prl::test::network_for<prl::CartPole<float>>({64, 64}, false, Activation::kTanh));
  compare<prl::Pendulum<float>>(prl::test::network_for<prl::Pendulum<float>>({64, 64}, false, Activation::kTanh));
  compare<prl::Acrobot<float>>(prl::test::network_for<prl::Acrobot<float>>({64, 64}, false, Activation::kRelu));
}

TEST_CASE("A minibatch's gradient is the learner's, by shared trunks and other depths") {
  compare<prl::CartPole<float>>(prl::test::network_for<prl::CartPole<float>>({64}, true, Activation::kRelu));
  compare<prl::Pendulum<float>>(prl::test::network_for<prl::Pendulum<float>>({64, 64, 64}, true, Activation::kTanh));
  compare<prl::Pendulum<float>>(prl::test::network_for<prl::Pendulum<float>>({64, 64, 64}, false, Activation::kRelu));
}

TEST_CASE("An epoch's order has every row once, and others in other epochs") {
  for (const std::uint32_t rows : {1U, 2U, 3U, 5U, 64U, 65U, 1000U, 4097U}) {
    const prl::RowShuffle first(7, 0, rows), second(7, 1, rows);
    std::vector<std::uint32_t> order, other;
    for (std::uint32_t n = 0; n < rows; ++n) {
      order.push_back(first.row(n));
      other.push_back(second.row(n));
    }
    if (rows > 5) CHECK((order != other));
    std::sort(order.begin(), order.end());
    for (std::uint32_t n = 0; n < rows; ++n) CHECK(order[n] == n);
  }
}

TEST_CASE("Rows of a minibatch are spread over the whole round") {
  // Positions of a row in 400 epochs: mean (n - 1) / 2 and variance (n^2 - 1) / 12 of a uniform number below n, within five
  // standard errors.
  constexpr std::uint32_t kCount = 1000;
  constexpr int kEpochs = 400;
  for (const std::uint32_t position : {0U, 1U, 499U, 999U}) {
    double sum = 0.0;
    for (int epoch = 0; epoch < kEpochs; ++epoch) {
      sum += prl::RowShuffle(7, static_cast<std::uint64_t>(epoch), kCount).row(position);
    }
    const double error = std::sqrt((kCount * kCount - 1.0) / 12.0 / kEpochs);
    CHECK(std::abs(sum / kEpochs - (kCount - 1.0) / 2.0) < 5.0 * error);
  }
}

TEST_CASE("Advantages' moments are those of the minibatch, without bias") {
  constexpr std::uint32_t kCount = 333;
  const prl::MinibatchCuts cuts{kCount, 2};
  CHECK(cuts.rows_of(0) == 167);
  CHECK(cuts.rows_of(1) == 166);
  const prl::RowShuffle order(9, 4, kCount);
  prl::Rng rng(5, prl::RandomPurpose::kInitialisation, 0, 0);
  std::vector<float> advantages(kCount);
  for (float& a : advantages) a = 40.0F + 3.0F * rng.normal();
  std::vector<float> moments(4);
  prl::HostPlace(ThreadOrder::kBackwards)
      .for_blocks(2, prl::AdvantageMoments::shared_bytes(),
                  prl::AdvantageMoments{order, cuts, advantages.data(), true, moments.data()});
  for (std::uint32_t m = 0; m < 2; ++m) {
    double sum = 0.0, squares = 0.0;
    for (std::uint32_t n = 0; n < cuts.rows_of(m); ++n) sum += advantages[order.row(cuts.begin(m) + n)];
    const double mean = sum / cuts.rows_of(m);
    for (std::uint32_t n = 0; n < cuts.rows_of(m); ++n) {
      const double apart = advantages[order.row(cuts.begin(m) + n)] - mean;
      squares += apart * apart;
    }
    CHECK(moments[2 * m] == Approx(mean).epsilon(1e-6));
    CHECK(moments[2 * m + 1] == Approx(1.0 / std::sqrt(squares / (cuts.rows_of(m) - 1.0))).epsilon(1e-5));
  }
}

TEST_CASE("Steps are Adam's, clipped by the global norm") {
  constexpr std::size_t kCount = 1000;
  prl::Adam adam(kCount, {});
  std::vector<float> expected(kCount, 0.5F), gradient(kCount);
  std::vector<float> parameters = expected, first(kCount), second(kCount);
  prl::Rng rng(5, prl::RandomPurpose::kInitialisation, 0, 0);
  for (std::uint64_t update = 1; update <= 4; ++update) {
    for (float& g : gradient) g = 0.1F * rng.normal();
    double squares = 0.0;
    for (const float g : gradient) squares += static_cast<double>(g) * static_cast<double>(g);
    const float limit = update == 2 ? 0.0F : 0.5F;
    adam.step({0, kCount}, expected, gradient, prl::clipping_scale(squares, limit), 0.01F);
    adam.finish_update();
    prl::HostPlace(ThreadOrder::kForwards)
        .for_blocks(prl::covering_blocks(kCount, prl::kStepThreads), prl::AdamStep::shared_bytes(),
                    prl::AdamStep{kCount, gradient.data(), limit, prl::adam_factors(0.01F, 0.9F, 0.999F, 1e-5F, update),
                                  parameters.data(), first.data(), second.data()});
    CHECK(prl::test::relative_distance(parameters, expected) < 1e-6);
  }
}
