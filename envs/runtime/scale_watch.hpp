// Warns of rewards, observations and action bounds on a scale that a freshly initialised network cannot work on.
#pragma once

#include <vector>

#include "core/policies/network_layout.hpp"
#include "envs/runtime/environment_warnings.hpp"

namespace prl {

class ScaleWatch {
 public:
  // `untrained` says that the policy is freshly initialised. A trained one may have learned to push against the bounds.
  ScaleWatch(EnvironmentWarnings& warnings, const NetworkSpec& network, bool untrained);

  // The caller reports values whose magnitude exceeds these limits.
  float reward_limit() const { return reward_limit_; }
  float observation_limit() const { return observation_limit_; }
  void report_reward(float reward);
  void report_observation(float value, int index);

  // Counts the actions outside the bounds, and warns if there are many. `actions` is [count][action size], unclipped.
  void see_actions(const float* actions, int count);

 private:
  // Whether `value` is beyond what even normalisation can take. Raises `limit`, so that it is not reported again.
  bool overflows(const char* what, float value, float& limit);

  EnvironmentWarnings& warnings_;
  NetworkSpec network_;
  float reward_limit_;
  float observation_limit_;
  std::vector<int> clipped_;  // how often each action dimension was clipped; empty once that has been judged
  int actions_seen_ = 0;
};

}  // namespace prl
