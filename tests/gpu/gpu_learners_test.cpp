// A few rounds of whole training on the GPU, against the CPU's learner with the same settings.
#include <algorithm>
#include <atomic>
#include <functional>
#include <span>
#include <sstream>
#include <string>
#include <vector>

#include "algorithms/tensor/torch_gpu.hpp"
#include "runner/cli/configure.hpp"
#include "runner/launch/with_trainer.hpp"
#include "tests/gpu/place.hpp"
#include "tests/support/catch2.hpp"
#include "tests/support/relative_distance.hpp"

namespace {

using prl::test::kernels_have_gpu;
using prl::test::torch_has_device;

// Adam magnifies the rounding of gradients near 0, so two sound learners differ by far more than a float's precision.
constexpr double kTolerance = 0.01;

// `options` are those of prl train, each with one value.
prl::RunConfiguration configured(const std::string& options) {
  prl::Settings settings;
  std::istringstream words(options);
  for (std::string option, value; words >> option >> value;) settings.set(option, value);
  return prl::configure(settings);
}

// What the run's rounds add to its weights. Normalisation's statistics are left out, since they would outweigh that.
std::vector<float> change_of(const std::string& options) {
  const prl::RunConfiguration configuration = configured(options);
  std::vector<float> change;
  const auto train = [&](prl::Trainer& trainer) {
    const auto first = trainer.gather_policy();
    change.assign(first.begin(), first.end());
    const std::atomic<bool> stop{false};
    for (long round = 0; round < configuration.rounds; ++round) {
      prl::RoundOutcome outcome;
      REQUIRE(trainer.run_round(stop, outcome));
    }
    std::ranges::transform(trainer.gather_policy(), change, change.begin(), std::minus<>());
  };
  const prl::NetworkLayout layout(configuration.network);
  prl::with_trainer(configuration, layout, prl::environment_of(configuration), train);
  std::ranges::fill(std::span(change).subspan(layout.buffers.offset, layout.buffers.size()), 0.0F);
  return change;
}

void compare(const std::string& common, const std::string& tested, const std::string& reference = "") {
  CAPTURE(common, tested, reference);
  const long fallbacks = prl::ask_torch_for_gpu().graph_fallbacks;
  const std::vector<float> seen = change_of("--hidden 64,64 " + common + " " + tested);
  CHECK(prl::ask_torch_for_gpu().graph_fallbacks == fallbacks);
  const std::vector<float> expected = change_of("--hidden 64,64 " + common + " " + reference);
  CHECK(prl::test::relative_distance(seen, expected) < kTolerance);
}

std::string gpu_learner() { return torch_has_device() ? "--device cuda" : "--device cuda --gpu-kernels host"; }

std::string gpu_rollouts_with(const std::string& learner) {
  const bool on_gpu = kernels_have_gpu() && torch_has_device();
  return "--collect gpu --gpu-learner " + learner + (on_gpu ? "" : " --gpu-kernels host");
}

}  // namespace

// A CUDA graph is checked in its first two runs, so four rounds also have plain replays. A minibatch of PPO has
// the whole round, since the GPU shuffles in another order than the CPU.
TEST_CASE("With --device cuda, every algorithm learns what it learns on the CPU", "[learner]") {
  const std::string algorithm =
      GENERATE("ppo --env Pendulum-v1 --epochs 2 --minibatch 128", "a2c --env CartPole-v1", "vtrace --env CartPole-v1",
               "trpo --env Pendulum-v1 --epochs 2 --sde false",
               "sac --env Pendulum-v1 --learning-starts 0 --updates-per-step 0.0625",
               "dqn --env CartPole-v1 --learning-starts 0 --train-every 16", "ippo --env simple_spread_v4 --epochs 2",
               "mappo --env simple_spread_v4 --epochs 2");
  compare("--envs 4 --steps-per-round 128 --rounds 4 --algorithm " + algorithm, gpu_learner());
}

TEST_CASE("With --device cuda, REINFORCE learns from whole episodes what it learns on the CPU", "[learner]") {
  compare("--algorithm reinforce --env CartPole-v1 --rounds 4", gpu_learner());
}

TEST_CASE("LibTorch learns from GPU rollouts what the CPU learns from its own", "[learner]") {
  const std::string environment = GENERATE("CartPole-v1", "Pendulum-v1 --normalise-observations true");
  const std::string algorithm = GENERATE("ppo --epochs 2 --minibatch 2100", "a2c", "vtrace");
  const std::string sizes = " --preset tuned --envs 300 --steps-per-round 2100 --rounds 4";
  compare("--env " + environment + " --algorithm " + algorithm + sizes, gpu_rollouts_with("libtorch"));
}

TEST_CASE("PPO's kernels learn what the CPU learns", "[small][learner]") {
  const std::string task = GENERATE("--env CartPole-v1 --preset tuned", "--env Pendulum-v1 --preset stable");
  const std::string sizes = " --envs 130 --steps-per-round 390 --minibatch 390 --epochs 2 --rounds 2";
  compare(task + sizes, gpu_rollouts_with("kernels"));
}

TEST_CASE("Shuffled minibatches of uneven sizes teach the GPU what they teach the CPU in its place", "[learner]") {
  const std::string on_gpu = gpu_rollouts_with(GENERATE("libtorch", "kernels"));
  const std::string sizes = " --envs 301 --steps-per-round 2107 --minibatch 550 --epochs 2 --rounds 4";
  compare("--preset stable --env Pendulum-v1" + sizes, on_gpu, on_gpu + " --gpu-kernels host");
}
