// How long a training on the device takes to solve an environment, with the networks that it begins with.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "benchmarks/gpu/report.hpp"
#include "core/policies/network_layout.hpp"

namespace prl::gpu {

// PPO's rounds until an evaluation reaches the threshold, with settings that reach it on the processor in less than the
// rounds that are given.
struct SolvingCase {
  std::string_view environment;
  double threshold = 0.0;
  int environments = 0;
  int steps = 0;  // of each, a round
  int minibatch = 0;
  int epochs = 0;
  float learning_rate = 0.0F;
  float gamma = 0.0F;
  int rounds = 100;
};
inline constexpr SolvingCase kSolvingCases[] = {{"CartPole-v1", 475.0, 1024, 32, 8192, 4, 3e-3F, 0.99F},
                                                {"Pendulum-v1", -200.0, 512, 40, 1024, 6, 1e-3F, 0.9F}};

struct Training {
  std::function<double()> round;                   // returns its seconds
  std::function<std::vector<float>()> parameters;  // flat, NetworkLayout
};

// NAME/ENV: the seconds of the rounds, of which evaluations, on the processor, are no part. Where the threshold is not
// reached, a check that fails says so.
void time_to_threshold(Report& report, const std::string& name, const SolvingCase& wanted, const NetworkLayout& layout,
                       const Training& training);

// Normal, of the deviations that the orthogonal matrices of algorithms/networks/initialisation.hpp have, which is no part of a build
// of the kernels alone: gain sqrt(2) in hidden layers, 0.01 and 1 in the heads of policy and value; biases 0.
std::vector<float> first_parameters(const NetworkLayout& layout, float log_std = 0.7F);

// |a - b| / |b|.
double relative_distance(const std::vector<float>& a, const std::vector<float>& b);

}  // namespace prl::gpu
