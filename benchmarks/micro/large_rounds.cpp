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

Settings options_with_round(const std::string& algorithm, int environments, int steps_of_each) {
  Settings options = options_of(find_cell(algorithm, {}), 1);
  options.set("--envs", environments);
  options.set("--steps-per-round", environments * steps_of_each);
  return options;
}

void register_learners(Settings options, const std::string& suffix) {
  register_workers(options.text("--algorithm") + "/round/serial", 1, 0, suffix, rounds_of(options));
  register_auto(options, suffix);
  options.set("--device", "cuda");
  register_gpu(options.text("--algorithm") + "/round/gpu_learner", options, suffix);
}

void register_wide_sac() {
  Settings options = options_with_round("sac", 4, 1);
  options.set("--env", "HalfCheetah-v5");
  options.set("--preset", "zoo");
  options.set("--replay-capacity", 10'000);
  register_learners(options, "/hidden:256x256");
}

void register_cnn() {
  Settings options = options_with_round("dqn", 2, 4);
  options.set("--env", "ALE/Pong-v5");
  options.set("--preset", "atari");
  options.set("--warmup-rounds", 5);  // the replay holds its first batch in the last of them
  options.set("--replay-capacity", 1000);
  options.set("--uniform-initialisation", true);
  register_learners(options, "/cnn:Pong-v5");
}

void register_many_environments(const std::string& algorithm) {
  // TRPO passes over its samples dozens of times, so it gets fewer.
  Settings options = options_with_round(algorithm, 4096, algorithm == "trpo" ? 2 : 8);
  if (algorithm == "ppo" || algorithm == "trpo") {
    options.set("--minibatch", 8192);
    options.set("--epochs", 1);
  }
  const std::string suffix = "/environments:4096";
  register_learners(options, suffix);
  give_mode({.collect = CollectMode::kGpu}, 1, options);
  register_gpu(algorithm + "/round/gpu", options, suffix);
}

}  // namespace

void register_large_rounds() {
  register_wide_sac();
  register_cnn();
  for (const char* algorithm : {"ppo", "a2c", "vtrace", "trpo"}) register_many_environments(algorithm);
}

}  // namespace prl
