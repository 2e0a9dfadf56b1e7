// PPO's gradient on the device, run on the host, against the processor's network and loss.
#include "device/learning/ppo_gradient.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "algorithms/networks/flat_network.hpp"
#include "algorithms/ppo/ppo_loss.hpp"
#include "device/learning/row_shuffle.hpp"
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
constexpr std::uint32_t kMinibatch = 300;  // four whole tiles and one of 44 rows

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
std::vector<float> gradient_of_kernels(MadeUp<E>& made, std::int32_t slices, ThreadOrder order) {
  std::vector<std::int32_t> rows(kMinibatch);
  made.run->write_shuffled_rows({3, 1, kBegin, kMinibatch}, rows.data(), nullptr);
  std::vector<float> advantages;
  for (const std::int32_t row : rows) advantages.push_back((made.advantages[prl::area(row, 1)] - 0.4F) * 1.25F);
  const std::size_t count = made.layout.parameter_count;
  const std::size_t stride = prl::partial_sum_floats(count);
  std::vector<float> partial(stride * static_cast<std::size_t>(slices), NAN);
  std::vector<float> terms(prl::kPpoTerms * kMinibatch, NAN);
  // The clip range is the one in memory.
  prl::PpoLossSetting loss = kLoss;
  loss.clip = 0.5F;
  const prl::PpoGradient<E> kernel{
      prl::rollout_network(made.layout),
      loss,
      {made.run->segment(), made.returns.data(), kMinibatch, rows.data(), advantages.data(), made.parameters.data(),
       &kLoss.clip, partial.data(), terms.data()},
      slices};
  const auto blocks = slices * static_cast<std::int32_t>(kernel.network.stack_count());
  prl::HostPlace(order).for_blocks(blocks, kernel.shared_bytes(), kernel);
  std::vector<float> gradient(count);
  for (std::size_t first = 0; first < partial.size(); first += stride) {
    for (std::size_t p = 0; p < count; ++p) gradient[p] += partial[first + p];
  }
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
  for (const std::int32_t slices : {2, 3}) {
    const std::vector<float> several = gradient_of_kernels(made, slices, ThreadOrder::kForwards);
    CHECK(prl::test::relative_distance(several, expected) < 1e-5);
    CHECK((several == gradient_of_kernels(made, slices, ThreadOrder::kBackwards)));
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
