// The two halves of PPO, and the data that passes between them: weights go to a Policy, and Steps go to the Learner.
// Only ppo.cpp includes LibTorch, whose headers take long to compile.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "pendulum.hpp"

constexpr int kEnvironments = 16;
constexpr int kRolloutSteps = 128;  // of each environment in a round
constexpr int kRoundSteps = kEnvironments * kRolloutSteps;
constexpr int kWidth = 256;
// The weights and biases of the network's five layers, and the policy's deviation.
constexpr int kWeightCount = (3 + 1) * kWidth + 2 * (kWidth + 1) * kWidth + 2 * (kWidth + 1) + 1;

// A rollout is an array of these, ordered by environment and then by time. It has no pointers, so it travels as bytes.
struct Step {
  Observation observation;
  float action;
  float reward;
  Observation next_observation;  // before any reset
  float is_last;                 // 1 at the end of an episode, and otherwise 0
};

struct Network;

// A worker's own copy of the network.
class Policy {
 public:
  Policy();
  void load(std::span<const float> weights);
  // Returns mean(observation) + deviation * noise.
  float act(Observation observation, float noise) const;

 private:
  std::shared_ptr<Network> network_;
};

class Learner {
 public:
  // Throws std::runtime_error if it is to use a GPU and finds none.
  Learner(int seed, bool on_gpu);
  void update(std::span<const Step> rollout);
  std::vector<float> weights() const;

 private:
  struct State;
  std::shared_ptr<State> state_;
};
