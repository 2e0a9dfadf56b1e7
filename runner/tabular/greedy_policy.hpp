// The greedy policy of a built-in task's table, which is evaluated and saved like any other algorithm's policy.
#pragma once

#include <optional>
#include <span>

#include "runner/config/tabular_configuration.hpp"
#include "runner/io/policy_file.hpp"
#include "runner/loop/run_evaluation.hpp"

namespace prl {

class GreedyPolicy {
 public:
  explicit GreedyPolicy(const TabularConfiguration& configuration);

  // `q` is [states, actions]. A policy holds it in single precision.
  Policy of(std::span<const double> q) const;

  // Plays the task as it is defined, whatever --episode-limit and --exploring-starts did in training. Returns nothing
  // after Ctrl-C.
  std::optional<Evaluation> evaluate(std::span<const double> q, EvaluationPurpose purpose) const;

 private:
  RunConfiguration run_;
};

}  // namespace prl
