// The launches that collect rollouts and compute their returns, against the same kernels on the CPU. tests/device
// compares those with the CPU's own actors.
#include <algorithm>
#include <memory>
#include <vector>

#include "device/networks/wide_forward.hpp"
#include "device/rollouts/policy_rollout_run.hpp"
#include "envs/registry.hpp"
#include "tests/gpu/place.hpp"
#include "tests/support/catch2.hpp"
#include "tests/support/network_cases.hpp"
#include "tests/support/rollout_replay.hpp"

namespace {

using prl::EnvironmentInfo;
using prl::NetworkLayout;
using prl::PolicyRolloutSetting;
using prl::test::kernels_have_gpu;

constexpr std::uint64_t kSeed = 11;
constexpr int kSegments = 2;
// A whole block, and a part of another.
constexpr int kFewEnvironments = 130;

NetworkLayout network_of(const EnvironmentInfo& info, int width, bool shared_trunk = false) {
  const auto kind = info.discrete ? prl::ActionKind::kDiscrete : prl::ActionKind::kContinuous;
  return NetworkLayout(prl::test::network_spec(info.observation_size, info.head_size, kind, {width, width},
                                               shared_trunk, prl::Activation::kTanh));
}

EnvironmentInfo info_of(const char* name) { return prl::find_environment(name)->info(); }

// Without a GPU, the threads run in the opposite order to the reference's.
std::unique_ptr<prl::PolicyRolloutRun> tested_run(const PolicyRolloutSetting& setting, const NetworkLayout& layout) {
  if (kernels_have_gpu()) return prl::policy_rollouts_on_device(setting, layout);
  return prl::policy_rollouts_on_host(setting, layout, prl::ThreadOrder::kBackwards);
}

bool are_equal(const prl::TimeMajorSegment& a, const prl::TimeMajorSegment& b) {
  const bool has_cuts = a.cut_observations != nullptr;
  const std::size_t floats =
      prl::segment_floats({a.steps, a.environments, a.observation_size, a.action_size, has_cuts});
  return std::equal(a.observations, a.observations + floats, b.observations) &&
         std::equal(a.ends, a.ends + a.rows(), b.ends);
}

bool are_equal(const prl::SegmentReturns& a, const prl::SegmentReturns& b) {
  return a.advantages == b.advantages && a.targets == b.targets;
}

void compare_returns(prl::PolicyRolloutRun& seen, prl::PolicyRolloutRun& expected) {
  const auto log_ratios = prl::test::random_normals(expected.segment().rows(), 2, 0.3F);
  CHECK(are_equal(seen.generalised_advantage(0.99F, 0.95F), expected.generalised_advantage(0.99F, 0.95F)));
  CHECK(are_equal(seen.vtrace(log_ratios.data(), {}), expected.vtrace(log_ratios.data(), {})));
}

void compare_narrow(const EnvironmentInfo& info, int environments, int steps, bool shared_trunk = false) {
  CAPTURE(info.name, environments, shared_trunk);
  const NetworkLayout layout = network_of(info, 64, shared_trunk);
  const auto parameters = prl::test::random_parameters(layout);
  // Staggered episodes reach their time limits within a few steps.
  const PolicyRolloutSetting setting{
      .environment = info.name, .seed = kSeed, .environments = environments, .steps = steps, .stagger_resets = true};
  const auto expected = prl::policy_rollouts_on_host(setting, layout);
  const auto seen = tested_run(setting, layout);
  for (int segment = 0; segment < kSegments; ++segment) {
    expected->collect(parameters.data());
    seen->collect(parameters.data());
    CHECK(are_equal(seen->segment(), expected->segment()));
    const prl::EndedEpisodes seen_episodes = seen->ended_episodes();
    const prl::EndedEpisodes expected_episodes = expected->ended_episodes();
    CHECK(seen_episodes.count == expected_episodes.count);
    CHECK(seen_episodes.return_sum == expected_episodes.return_sum);
  }
  CHECK((seen->environments().states == expected->environments().states));
  compare_returns(*seen, *expected);
}

// Tensor cores round in their own way, so the rollouts' actions are played again in single precision.
void replay_wide(const EnvironmentInfo& info, int environments, int steps) {
  CAPTURE(info.name, environments);
  const NetworkLayout layout = network_of(info, prl::kWideWidth);
  const auto parameters = prl::test::random_parameters(layout);
  const PolicyRolloutSetting setting{info.name, kSeed, environments, steps};
  const auto run = tested_run(setting, layout);
  const auto replay = prl::rollout_replay(setting, layout);
  for (int segment = 0; segment < kSegments; ++segment) {
    run->collect(parameters.data());
    const prl::ReplayDifference difference = replay->follow(parameters.data(), run->segment());
    CHECK(difference.same_environments);
    CHECK(difference.log_probs < prl::kWideLogProbTolerance);
    CHECK(difference.values < prl::kWideTolerance);
    CHECK(difference.actions < prl::kWideTolerance);
  }
}

}  // namespace

TEST_CASE("Rollouts with 64 units, their episodes and their returns are bitwise those of the CPU", "[small]") {
  compare_narrow(info_of("CartPole-v1"), kFewEnvironments, 12);
  compare_narrow(info_of("Pendulum-v1"), kFewEnvironments, 3, true);
}

TEST_CASE("Rollouts with 256 units stay within the stated bounds of single precision", "[small]") {
  replay_wide(info_of("Pendulum-v1"), kFewEnvironments, 1);
}

TEST_CASE("Every built-in environment has rollouts that agree with the CPU's") {
  // Two segments of 110 steps pass the shortest time limit. The CPU would take minutes to imitate them.
  const int environments = kernels_have_gpu() ? 300 : 5;
  for (const prl::EnvironmentEntry* entry : prl::environments()) {
    compare_narrow(entry->info(), environments, kernels_have_gpu() ? 110 : 4);
    replay_wide(entry->info(), environments, kernels_have_gpu() ? 110 : 1);
  }
}

TEST_CASE("Rollouts agree with the CPU's when their blocks outnumber a GPU's multiprocessors") {
  const int environments = kernels_have_gpu() ? 40'000 : 300;
  compare_narrow(info_of("CartPole-v1"), environments, 1);
  replay_wide(info_of("CartPole-v1"), environments, 1);
}

TEST_CASE("Rollouts that no GPU's memory holds are refused") {
  const EnvironmentInfo info = info_of("Pendulum-v1");
  const PolicyRolloutSetting setting{info.name, kSeed, 1'000'000'000, 512};  // 17 TB
  CHECK_THROWS_AS(prl::policy_rollouts_on_device(setting, network_of(info, 64)), prl::DeviceError);
}
