// PolicyRows against the functions of one row, bit by bit: a GPU's threads and a processor's registers learn the same.
#include "algorithms/networks/policy_rows.hpp"

#include <utility>
#include <vector>

#include "algorithms/networks/policy_derivative.hpp"
#include "core/numerics/random.hpp"
#include "tests/support/catch2.hpp"

namespace {

using prl::ActionKind;
using prl::NetworkSpec;
using prl::PolicyRows;

constexpr float kDerivativeByEntropy = -0.01F;

std::vector<float> normals(prl::Rng& rng, int count) {
  std::vector<float> values;
  for (int i = 0; i < count; ++i) values.push_back(rng.normal());
  return values;
}

}  // namespace

TEST_CASE("Rows of a policy have the log-probabilities and derivatives of each row alone") {
  const auto [kind, size] = GENERATE(std::pair{ActionKind::kContinuous, 1}, std::pair{ActionKind::kContinuous, 3},
                                     std::pair{ActionKind::kDiscrete, 2}, std::pair{ActionKind::kDiscrete, 7});
  const int rows = GENERATE(1, 16, 37, PolicyRows::kMost);
  CAPTURE(size, rows);
  NetworkSpec spec;
  spec.head_size = size;
  spec.action_kind = kind;
  const bool gaussian = kind == ActionKind::kContinuous;
  prl::Rng rng(3, prl::RandomPurpose::kAction, 0, 0);
  const std::vector<float> heads = normals(rng, rows * size);
  const std::vector<float> log_std = normals(rng, size);
  const std::vector<float> d_log_probs = normals(rng, rows);
  std::vector<float> actions = normals(rng, rows * spec.action_size());
  if (!gaussian) {
    for (float& action : actions) action = static_cast<float>(rng.below(static_cast<std::uint32_t>(size)));
  }

  PolicyRows policy(spec, log_std.data());
  const std::span<const float> log_probs = policy.log_probs(heads.data(), actions.data(), rows);
  std::vector<float> d_heads(heads.size());
  std::vector<float> d_log_std(log_std.size(), 0.25F);
  const std::span<const float> entropies =
      policy.backward(d_log_probs.data(), kDerivativeByEntropy, d_heads.data(), d_log_std.data());
  REQUIRE(log_probs.size() == static_cast<std::size_t>(rows));
  REQUIRE(entropies.size() == log_probs.size());

  std::vector<float> expected_d_log_std(log_std.size(), 0.25F);
  for (int r = 0; r < rows; ++r) {
    const auto n = static_cast<std::size_t>(r);
    const float* head = heads.data() + r * size;
    const float* action = actions.data() + r * spec.action_size();
    const int chosen = static_cast<int>(*action);
    std::vector<float> d_head(log_std.size());
    REQUIRE(log_probs[n] == (gaussian ? prl::gaussian_log_prob(head, log_std.data(), action, size)
                                      : prl::categorical_log_prob(head, size, chosen)));
    const float entropy =
        gaussian ? prl::gaussian_backward(head, log_std.data(), action, size, d_log_probs[n], kDerivativeByEntropy,
                                          d_head.data(), expected_d_log_std.data())
                 : prl::categorical_backward(head, size, chosen, d_log_probs[n], kDerivativeByEntropy, d_head.data());
    REQUIRE(entropies[n] == entropy);
    for (std::size_t k = 0; k < d_head.size(); ++k) REQUIRE(d_heads[n * d_head.size() + k] == d_head[k]);
  }
  REQUIRE(d_log_std == expected_d_log_std);
}
