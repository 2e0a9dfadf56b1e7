// Which episodes an evaluation plays, and how the policy acts in them.
#pragma once

namespace prl {

// Which action an evaluated policy takes: the mode of its distribution, a sample, or the mode but for
// kEvaluationEpsilon of the steps, in which it is any Discrete action.
enum class EvaluationAction { kMean, kSampled, kEpsilonGreedy };
inline constexpr float kEvaluationEpsilon = 0.01F;

// A deterministic policy that does not press FIRE after a lost life would wait for the ball until the time limit.
inline EvaluationAction action_on_atari(bool samples) {
  return samples ? EvaluationAction::kSampled : EvaluationAction::kEpsilonGreedy;
}

inline const char* name_of(EvaluationAction action) {
  if (action == EvaluationAction::kEpsilonGreedy) return "epsilon-greedy";
  return action == EvaluationAction::kMean ? "mean" : "sampled";
}

// Episodes [first, first + count) of an evaluation: parts of it have the returns that it has as a whole.
struct EpisodeRange {
  int first = 0;
  int count = 0;
};

}  // namespace prl
