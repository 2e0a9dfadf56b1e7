// Evaluation protocol: a fixed quota of one episode an environment, all started from their own reset, none dropped.
//
//   return_e = sum of rewards of environment e's first episode, undiscounted.
//
// With a quota per environment no short episode is preferred, as 'the first n to finish' would. Resets and sampled
// actions have random numbers of their own, so evaluating does not move training.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <numeric>
#include <vector>

#include "core/environment.hpp"
#include "core/evaluation_plan.hpp"
#include "core/policies/policy_kernel.hpp"
#include "core/rollouts/episode_end.hpp"
#include "core/rollouts/rollout_recorder.hpp"
#include "core/stepping/vector_env.hpp"

namespace prl {

// Returns of these episodes, in environment order. Fewer, namely none, once `stop` is set or a module has failed.
// `environments` are those of the range, just reset.
template <typename Environments>
std::vector<double> play_episodes(Environments& environments, const NetworkLayout& layout, const float* parameters,
                                  EpisodeRange range, std::uint64_t seed, EvaluationAction mode,
                                  const std::atomic<bool>& stop) {
  const NetworkSpec& spec = layout.spec;
  const int episodes = range.count;
  const std::unique_ptr<ActingPolicy> policy = make_policy(layout, seed, episodes);
  const auto rows = static_cast<std::size_t>(episodes);
  AlignedBuffer<float> observations(area(episodes, spec.step_observation_size()));
  std::vector<std::uint32_t> numbers(rows);
  std::iota(numbers.begin(), numbers.end(), static_cast<std::uint32_t>(range.first));
  AlignedBuffer<float> actions(rows * static_cast<std::size_t>(spec.step_action_size()));
  std::vector<double> returns(rows, 0.0);
  std::vector<bool> finished(rows, false);
  AlignedBuffer<float> states(area(episodes, spec.state_size()));
  policy->use_states(states.data(), states.data());
  int running = episodes;
  for (std::uint64_t step = 0; running > 0; ++step) {
    if (stop.load(std::memory_order_relaxed)) return {};
    environments.observe(observations.data());
    try {
      policy->evaluate(parameters, {observations.data(), numbers, step}, mode, actions.data());
    } catch (const ModuleError&) {
      return {};  // the module has printed the cause, and keeps it
    }
    environments.step(actions.data());
    for (std::size_t i = 0; i < rows; ++i) {
      if (finished[i]) continue;
      if (environments.ends()[i] != 0)
        std::fill_n(states.data() + i * area(spec.state_size(), 1), spec.state_size(), 0.0F);
      returns[i] += static_cast<double>(environments.rewards()[i]);
      if (ends_the_game(environments.ends()[i])) {
        finished[i] = true;
        --running;
      }
    }
  }
  return returns;
}

template <Environment E>
std::vector<double> evaluate_policy(const NetworkLayout& layout, const float* parameters, EpisodeRange range,
                                    std::uint64_t seed, EvaluationAction mode, const std::atomic<bool>& stop) {
  VectorEnv<E> environments(seed, range.first, range.count, RandomPurpose::kEvaluationReset);
  return play_episodes(environments, layout, parameters, range, seed, mode, stop);
}

}  // namespace prl
