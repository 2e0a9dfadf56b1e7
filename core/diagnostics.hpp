// What a learner reports about its last round of updates: means over the samples that it learned from.
#pragma once

#include <optional>

namespace prl {

// An algorithm leaves out what it does not have. Losses are without their coefficients.
struct Diagnostics {
  std::optional<double> policy_loss = std::nullopt;
  std::optional<double> value_loss = std::nullopt;  // for DQN, the temporal-difference loss
  std::optional<double> entropy = std::nullopt;
  std::optional<double> approximate_kl = std::nullopt;
  std::optional<double> clip_fraction = std::nullopt;
  std::optional<double> explained_variance = std::nullopt;
  std::optional<double> temperature = std::nullopt;
};

}  // namespace prl
