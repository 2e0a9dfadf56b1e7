// Rollouts with networks of 256 units, whose kernels' bodies run on the host: against the same policy written a number
// at a time, bit by bit, and against the processor's policy in single precision, within bounds.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <stdexcept>
#include <string>
#include <vector>

#include "core/numerics/larger.hpp"
#include "device/networks/wide_forward.hpp"
#include "device/networks/wide_weights.hpp"
#include "device/platform/cuda_device.hpp"
#include "device/rollouts/policy_rollout_run.hpp"
#include "device/rollouts/rollout_memory.hpp"
#include "device/rollouts/rollout_network.hpp"
#include "envs/acrobot.hpp"
#include "envs/cartpole.hpp"
#include "envs/mountain_car.hpp"
#include "envs/mountain_car_continuous.hpp"
#include "envs/pendulum.hpp"
#include "tests/support/catch2.hpp"
#include "tests/support/half_policy.hpp"
#include "tests/support/rollout_replay.hpp"
#include "tests/support/small_run.hpp"

namespace {

using prl::Acrobot;
using prl::Activation;
using prl::CartPole;
using prl::MountainCar;
using prl::MountainCarContinuous;
using prl::NetworkSpec;
using prl::Pendulum;
using prl::ThreadOrder;

constexpr int kEnvironments = 67;  // a full block and one of three environments

std::vector<float> floats_of(const prl::TimeMajorSegment& segment) {
  const std::size_t count =
      prl::segment_floats({segment.steps, segment.environments, segment.observation_size, segment.action_size});
  return {segment.observations, segment.observations + count};
}

bool same_bits(const prl::TimeMajorSegment& a, const prl::TimeMajorSegment& b) {
  const std::vector<float> of_a = floats_of(a), of_b = floats_of(b);
  return std::memcmp(of_a.data(), of_b.data(), of_a.size() * sizeof(float)) == 0 &&
         std::equal(a.ends, a.ends + a.rows(), b.ends);
}

int count_of(const prl::TimeMajorSegment& segment, std::uint8_t end) {
  return static_cast<int>(
      std::count_if(segment.ends, segment.ends + segment.rows(), [&](std::uint8_t ends) { return (ends & end) != 0; }));
}

// Two segments of `steps` steps: the kernel's body in either order of its threads has the bits of
// the policy in half precision. Returns how many episodes ended.
template <typename E>
int compare_segments(const NetworkSpec& spec, int steps) {
  const prl::NetworkLayout layout(spec);
  const auto parameters = prl::test::random_parameters(layout);
  const prl::test::HalfPolicy policy(layout, parameters.data());
  prl::test::HalfRollout<E> rollout(prl::test::kRunSeed, kEnvironments);
  prl::PolicyRolloutSetting setting{E::kName, prl::test::kRunSeed, kEnvironments, steps};
  const auto forwards = prl::policy_rollouts_on_host(setting, layout, ThreadOrder::kForwards);
  const auto backwards = prl::policy_rollouts_on_host(setting, layout, ThreadOrder::kBackwards);
  int ended = 0;
  for (int segment = 0; segment < 2; ++segment) {
    const prl::HostSegment expected({steps, kEnvironments, spec.observation_size, spec.action_size()});
    rollout.collect(policy, expected.view());
    for (const auto& run : {&forwards, &backwards}) {
      (*run)->collect(parameters.data());
      REQUIRE(same_bits((*run)->segment(), expected.view()));
    }
    ended += count_of(expected.view(), prl::kTerminated | prl::kTruncated);
  }
  return ended;
}

// The largest differences from single precision's policy over two segments.
template <typename E>
prl::ReplayDifference difference_of(const NetworkSpec& spec, int steps) {
  const prl::NetworkLayout layout(spec);
  const auto parameters = prl::test::random_parameters(layout);
  const prl::PolicyRolloutSetting setting{E::kName, prl::test::kRunSeed, kEnvironments, steps};
  const auto run = prl::policy_rollouts_on_host(setting, layout);
  const auto replay = prl::rollout_replay(setting, layout);
  prl::ReplayDifference largest;
  for (int segment = 0; segment < 2; ++segment) {
    run->collect(parameters.data());
    const prl::ReplayDifference now = replay->follow(parameters.data(), run->segment());
    largest.same_environments &= now.same_environments;
    largest.log_probs = prl::larger(largest.log_probs, now.log_probs);
    largest.values = prl::larger(largest.values, now.values);
    largest.actions = prl::larger(largest.actions, now.actions);
  }
  return largest;
}

}  // namespace

TEMPLATE_TEST_CASE("A wide rollout has the bits of its policy in half precision", "", CartPole<float>, Pendulum<float>,
                   MountainCar<float>, MountainCarContinuous<float>, Acrobot<float>) {
  compare_segments<TestType>(prl::test::network_for<TestType>({256, 256}, false, Activation::kTanh), 4);
}

TEST_CASE("Other depths, shared trunks and rectified units have the bits of the same policy, too") {
  // Long enough for poles to fall.
  CHECK(compare_segments<CartPole<float>>(prl::test::network_for<CartPole<float>>({256}, true, Activation::kRelu), 20) >
        20);
  compare_segments<Acrobot<float>>(prl::test::network_for<Acrobot<float>>({256, 256, 256}, true, Activation::kTanh), 3);
  compare_segments<Pendulum<float>>(prl::test::network_for<Pendulum<float>>({256, 256, 256}, false, Activation::kRelu),
                                    3);
}

TEST_CASE("Values of cut episodes are of what follows the last step") {
  const NetworkSpec spec = prl::test::network_for<Pendulum<float>>({256}, true, Activation::kTanh);
  CHECK(compare_segments<Pendulum<float>>(spec, 101) == kEnvironments);  // at the time limit of 200, within the second
}

TEMPLATE_TEST_CASE("A wide rollout stays within the stated bounds of single precision", "", CartPole<float>,
                   Pendulum<float>, MountainCar<float>, MountainCarContinuous<float>, Acrobot<float>) {
  for (const bool shared_trunk : {false, true}) {
    const auto difference =
        difference_of<TestType>(prl::test::network_for<TestType>({256, 256}, shared_trunk, Activation::kTanh), 8);
    CAPTURE(difference.log_probs, difference.values, difference.actions);
    CHECK(difference.same_environments);
    CHECK(difference.log_probs < prl::kWideLogProbTolerance);
    CHECK(difference.values < prl::kWideTolerance);
    CHECK(difference.actions < prl::kWideTolerance);
    CHECK(difference.log_probs > 0.0);
  }
}

TEST_CASE("A replay sees what is wrong with a segment") {
  using E = CartPole<float>;
  const prl::NetworkLayout layout(prl::test::network_for<E>({64}, true, Activation::kTanh));
  const auto parameters = prl::test::random_parameters(layout);
  const prl::PolicyRolloutSetting setting{E::kName, prl::test::kRunSeed, 5, 30};
  const auto run = prl::policy_rollouts_on_host(setting, layout);
  run->collect(parameters.data());
  const prl::TimeMajorSegment& segment = run->segment();
  const auto differences = [&] { return prl::rollout_replay(setting, layout)->follow(parameters.data(), segment); };
  const prl::ReplayDifference none = differences();
  CHECK(none.same_environments);
  CHECK(none.log_probs == 0.0);
  CHECK(none.values == 0.0);
  CHECK(none.actions < 1e-6);
  const auto with = [&](float& field, float wrong) {
    const float right = field;
    field = wrong;
    const prl::ReplayDifference seen = differences();
    field = right;
    return seen;
  };
  CHECK_FALSE(with(segment.observations[7], 0.5F).same_environments);
  CHECK_FALSE(with(segment.rewards[11], 0.0F).same_environments);
  CHECK_FALSE(with(segment.bootstrap[0], 0.1F).same_environments);
  CHECK(with(segment.log_probs[8], segment.log_probs[8] + 0.25F).log_probs == Approx(0.25));
  CHECK(with(segment.values[8], segment.values[8] + 0.5F).values == Approx(0.5));
  CHECK(std::isnan(with(segment.values[8], std::nanf("")).largest()));
  const std::size_t last = segment.rows() - 1;
  REQUIRE(segment.ends[last] == 0);
  CHECK(with(segment.bootstrap[last], segment.bootstrap[last] - 0.5F).values == Approx(0.5));
  CHECK(with(segment.actions[last], 1.0F - segment.actions[last]).actions > 0.0);
}

TEST_CASE("Every weight lies where the lanes of a warp load it") {
  for (const bool shared_trunk : {false, true}) {
    const prl::NetworkLayout layout(
        prl::test::network_for<Acrobot<float>>({256, 256, 256}, shared_trunk, Activation::kTanh));
    const auto parameters = prl::test::random_parameters(layout);
    const prl::RolloutNetwork network = prl::rollout_network(layout);
    std::vector<prl::HalfPair> packed(prl::wide_weight_words(network));
    prl::for_each_thread(prl::covering_blocks(static_cast<std::int64_t>(packed.size()), 96), 96,
                         [&](const prl::ThreadIndex& index) {
                           prl::pack_wide_weights(index, network, parameters.data(), packed.data());
                         });
    std::size_t words = 0;
    for (std::size_t stack = 0; stack < layout.stacks.size(); ++stack) {
      for (std::int32_t l = 0; l <= 3; ++l) {
        const prl::WideMatrix matrix = prl::wide_matrix(network, stack, l);
        REQUIRE(matrix.offset == words);
        words += matrix.words();
        for (int k = 0; k < 16 * matrix.steps; ++k) {
          for (int j = 0; j < 16 * matrix.pieces; ++j) {
            // The PTX ISA's place of B[k % 16][j % 8]: group j % 8, t = k % 8 / 2, register k % 16 / 8.
            const int lane = j % 8 * 4 + k % 8 / 2;
            const int word = ((k / 16 * matrix.pieces + j / 16) * 32 + lane) * 4 + j % 16 / 8 * 2 + k % 16 / 8;
            const prl::HalfPair pair = packed[matrix.offset + static_cast<std::size_t>(word)];
            const float seen = prl::half_value(pair >> (k % 2 * 16) & 0xFFFFU);
            const auto entry = [&](const prl::DenseLayer& layer, int row, int column) {
              return prl::test::nearest_half(
                  parameters.data()[layer.weight_offset + static_cast<std::size_t>(row * layer.outputs + column)]);
            };
            float expected = 0.0F;
            if (l == 3) {
              if (stack == 0 && j < 3) expected = entry(layout.policy_head, k, j);
              if (stack == layout.value_stack() && j == 7) expected = entry(layout.value_head, k, 0);
            } else if (l > 0) {
              expected = entry(layout.stacks[stack][static_cast<std::size_t>(l)], k, j);
            } else if (k % 8 < 6) {
              expected = entry(layout.stacks[stack][0], k % 8, j);
            }
            if (seen != expected) {
              CAPTURE(stack, l, k, j);
              REQUIRE(seen == expected);
            }
          }
        }
      }
    }
    CHECK(words == packed.size());
  }
}

TEST_CASE("Rectified units and weights beyond half precision's range are clipped, not infinite") {
  using E = CartPole<float>;
  const NetworkSpec spec = prl::test::network_for<E>({256}, true, Activation::kRelu);
  const prl::NetworkLayout layout(spec);
  auto parameters = prl::test::random_parameters(layout);
  const prl::DenseLayer& first = layout.stacks[0][0];
  parameters.data()[first.bias_offset] = 1e6F;
  parameters.data()[first.weight_offset + 1] = -1e6F;
  parameters.data()[layout.value_head.weight_offset] = 1.0F;
  const auto run = prl::policy_rollouts_on_host({E::kName, prl::test::kRunSeed, 3, 1}, layout);
  run->collect(parameters.data());
  for (int i = 0; i < 3; ++i) {
    const prl::TimeMajorSegment& segment = run->segment();
    CHECK(segment.values[i] == prl::test::HalfPolicy(layout, parameters.data()).value(segment.observations + i * 4));
    CHECK(segment.values[i] > 6e4F);
    CHECK(std::isfinite(segment.values[i]));
    CHECK(std::isfinite(segment.log_probs[i]));
  }
}

TEST_CASE("A run says which arithmetic its networks have") {
  const auto arithmetic = [](int width) {
    const prl::NetworkLayout layout(prl::test::network_for<CartPole<float>>({width}, true, Activation::kTanh));
    return std::string(prl::policy_rollouts_on_host({"CartPole-v1", 1, 1, 1}, layout)->arithmetic());
  };
  CHECK(arithmetic(64) == "fp32");
  CHECK(arithmetic(64) == prl::rollout_arithmetic(64));
  CHECK(arithmetic(256) == prl::rollout_arithmetic(256));
  CHECK(arithmetic(256) == "fp16 operands, fp32 sums");
}

TEST_CASE("Networks, sizes and memory that rollouts cannot have are refused in one line") {
  const auto refusal = [](const std::vector<int>& hidden, const prl::PolicyRolloutSetting& setting) {
    try {
      (void)prl::policy_rollouts_on_host(
          setting, prl::NetworkLayout(prl::test::network_for<CartPole<float>>(hidden, true, Activation::kTanh)));
    } catch (const std::invalid_argument& error) {
      return std::string(error.what());
    }
    return std::string("taken");
  };
  const prl::PolicyRolloutSetting small{"CartPole-v1", 1, 4, 4};
  CHECK(refusal({128, 128}, small) ==
        "GPU rollouts know one to three hidden layers of 64 units, or of 256: give --hidden 64,64 or --hidden 256,256");
  CHECK(refusal({256, 64}, small) == refusal({128}, small));
  CHECK(refusal({256, 256, 256, 256}, small) == refusal({128}, small));
  CHECK(refusal({256}, small) == "taken");
  CHECK(refusal({256}, {"CartPole-v1", 1, 0, 4}) ==
        "GPU rollouts of 0 environments and 4 steps: give at least 1 of both");

  // Pendulum-v1: a state of 2 floats and a count; rows of 3 + 1 + 4 floats and a byte.
  const prl::PolicyRolloutSetting large{"Pendulum-v1", 1, 1 << 20, 128};
  const std::size_t bytes =
      prl::rollout_bytes_per_environment(prl::segment_shape<Pendulum<float>>(large), 2);
  CHECK(bytes == 3 * 4 + 128 * (8 * 4 + 1));
  CHECK(prl::rollout_bytes_per_environment({128, 1, 3, 1, true}, 2) == bytes + 128 * 3 * 4);
  prl::require_rollout_memory(large, bytes, 1000, (bytes << 20) + 1000);
  std::string message;
  try {
    prl::require_rollout_memory(large, bytes, 1000, (bytes << 20) - 1);
  } catch (const prl::DeviceError& error) {
    message = error.what();
  }
  CHECK(
      message ==
      "too little GPU memory: 1048576 environments with 128 steps a segment need 4236 MiB and 4235 MiB are free: take "
      "at most 1048575 environments, or shorter segments");
}
