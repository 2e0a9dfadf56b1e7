// MultiDiscrete actions against one categorical distribution over all their combinations, whose logits are the sums.
#include <array>
#include <cmath>
#include <numeric>
#include <vector>

#include "algorithms/networks/policy_derivative.hpp"
#include "algorithms/networks/policy_rows.hpp"
#include "tests/support/catch2.hpp"

TEST_CASE("Frequencies, log-probabilities, entropies and gradients are those of the joint distribution") {
  const prl::NetworkSpec spec{.head_size = 5, .action_kind = prl::ActionKind::kMultiDiscrete, .action_counts = {2, 3}};
  const std::array logits = {0.3F, -0.4F, 1.0F, 0.0F, -0.7F};
  std::array<float, 6> joint{};
  for (std::size_t k = 0; k < joint.size(); ++k) joint[k] = logits[k / 3] + logits[2 + k % 3];

  constexpr std::size_t kRows = 20'001;
  std::vector<float> heads;
  for (std::size_t row = 0; row < kRows; ++row) heads.insert(heads.end(), logits.begin(), logits.end());
  std::vector<std::uint32_t> environments(kRows);
  std::iota(environments.begin(), environments.end(), 0U);
  std::vector<float> actions(2 * kRows);
  std::vector<float> log_probs(kRows);
  prl::ActionRows(spec, nullptr).sample(heads.data(), 1, 0, environments, actions.data(), log_probs.data());
  const auto combination = [&](std::size_t row) {
    return static_cast<int>(3 * actions[2 * row] + actions[2 * row + 1]);
  };
  for (int k = 0; k < 6; ++k) {
    double share = 0.0;
    for (std::size_t row = 0; row < kRows; ++row) share += combination(row) == k ? 1.0 / kRows : 0.0;
    CHECK(share == Approx(std::exp(prl::categorical_log_prob(joint.data(), 6, k))).margin(0.012));
  }

  prl::PolicyRows policy(spec, nullptr);
  const auto again = policy.log_probs(heads.data(), actions.data(), prl::PolicyRows::kMost);
  std::vector<float> d_heads(heads.size());
  const auto entropies = policy.backward(log_probs.data(), 0.3F, d_heads.data(), nullptr);
  for (std::size_t row = 0; row < again.size(); ++row) {
    CHECK(again[row] == log_probs[row]);
    CHECK(again[row] == Approx(prl::categorical_log_prob(joint.data(), 6, combination(row))));
    std::array<float, 6> d_joint{};
    const float entropy =
        prl::categorical_backward(joint.data(), 6, combination(row), log_probs[row], 0.3F, d_joint.data());
    CHECK(entropies[row] == Approx(entropy));
    std::array<float, 5> expected{};
    for (std::size_t k = 0; k < joint.size(); ++k) {
      expected[k / 3] += d_joint[k];
      expected[2 + k % 3] += d_joint[k];
    }
    for (std::size_t k = 0; k < expected.size(); ++k) CHECK(d_heads[5 * row + k] == Approx(expected[k]).margin(1e-5));
  }
}
