// Times whole rounds at the sizes for which people use a GPU. These rows are part of training_round.
//
//   sac/round/MODE/hidden:256x256   HalfCheetah-v5 with Stable-Baselines3's sizes: 4 steps, and 4 batches of 256
//   dqn/round/MODE/cnn:Pong-v5      the Nature CNN with preset atari: 8 steps, and 2 batches of 32
//   ppo|a2c|vtrace|trpo/round/MODE/environments:4096   CartPole-v1 with 64x64 networks, and one epoch
//
// MODE is serial/workers:1, auto or gpu_learner/workers:1, and with 4,096 environments also gpu/workers:1. An update
// has its usual size, but a round has few of them, since each repetition warms up anew.
#include <string>

#include "benchmarks/micro/round_matrix.hpp"
#include "benchmarks/micro/support/timed_rounds.hpp"

namespace prl {
namespace {

TrainOptions options_with_round(const std::string& algorithm, int environments, int steps_of_each) {
  TrainOptions options = options_of(find_cell(algorithm, {}), 1);
  options.base.environments = environments;
  options.given.insert("--envs");
  options.steps_per_round = environments * steps_of_each;
  return options;
}

void register_learners(TrainOptions options, const std::string& suffix) {
  register_workers(options.algorithm + "/round/serial", 1, 0, suffix, rounds_of(options));
  register_auto(options, suffix);
  options.base.device = Device::kCuda;
  register_gpu(options.algorithm + "/round/gpu_learner", options, suffix);
}

void register_wide_sac() {
  TrainOptions options = options_with_round("sac", 4, 1);
  options.base.environment = "HalfCheetah-v5";
  options.base.preset = "zoo";
  give("replay_capacity", 10'000, options);
  register_learners(options, "/hidden:256x256");
}

void register_cnn() {
  TrainOptions options = options_with_round("dqn", 2, 4);
  options.base.environment = "ALE/Pong-v5";
  options.base.preset = "atari";
  options.base.warmup_rounds = 5;  // the replay holds its first batch in the last of them
  give("replay_capacity", 1000, options);
  give("uniform_initialisation", true, options);
  register_learners(options, "/cnn:Pong-v5");
}

void register_many_environments(const std::string& algorithm) {
  // TRPO passes over its samples dozens of times, so it gets fewer.
  TrainOptions options = options_with_round(algorithm, 4096, algorithm == "trpo" ? 2 : 8);
  if (algorithm == "ppo" || algorithm == "trpo") {
    give("minibatch", 8192, options);
    give("epochs", 1, options);
  }
  const std::string suffix = "/environments:4096";
  register_learners(options, suffix);
  set_mode({.collect = CollectMode::kGpu}, 1, options.base);
  register_gpu(algorithm + "/round/gpu", options, suffix);
}

}  // namespace

void register_large_rounds() {
  register_wide_sac();
  register_cnn();
  for (const char* algorithm : {"ppo", "a2c", "vtrace", "trpo"}) register_many_environments(algorithm);
}

}  // namespace prl
