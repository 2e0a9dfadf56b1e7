// ActionRows against the functions of one row, bit by bit: what an environment does must not depend on its neighbours.
#include "core/policies/action_rows.hpp"

#include <cstdint>
#include <utility>
#include <vector>

#include "core/rollouts/rollout_recorder.hpp"
#include "tests/support/catch2.hpp"

using prl::ActionKind;
using prl::ActionRows;

TEST_CASE("Actions of many rows are those that each row's random numbers give it alone") {
  constexpr std::uint64_t kSeed = 5;
  constexpr std::uint64_t kStep = (std::uint64_t{3} << 32) + 9;
  const auto [kind, size] = GENERATE(std::pair{ActionKind::kContinuous, 1}, std::pair{ActionKind::kContinuous, 5},
                                     std::pair{ActionKind::kDiscrete, 2}, std::pair{ActionKind::kDiscrete, 7});
  const std::size_t rows = GENERATE(1, 4, 16, 37, 100);
  CAPTURE(size, rows);
  prl::NetworkSpec spec;
  spec.head_size = size;
  spec.action_kind = kind;
  prl::Rng rng(kSeed, prl::RandomPurpose::kShuffle, 0, 0);
  std::vector<float> heads(rows * static_cast<std::size_t>(size)), log_std(static_cast<std::size_t>(size));
  for (float& x : heads) x = rng.normal();
  for (float& x : log_std) x = rng.normal();
  std::vector<std::uint32_t> environments;
  for (std::size_t r = 0; r < rows; ++r) environments.push_back(static_cast<std::uint32_t>(r * r + 3));

  const auto action_size = static_cast<std::size_t>(spec.action_size());
  std::vector<float> actions(rows * action_size), log_probs(rows);
  ActionRows(spec, log_std.data()).sample(heads.data(), kSeed, kStep, environments, actions.data(), log_probs.data());
  for (std::size_t r = 0; r < rows; ++r) {
    prl::Rng own(kSeed, prl::RandomPurpose::kAction, environments[r], kStep);
    std::vector<float> action(action_size);
    const float* head = &heads[r * static_cast<std::size_t>(size)];
    REQUIRE(log_probs[r] == prl::choose_action(spec, head, log_std.data(), &own, action.data()));
    for (std::size_t k = 0; k < action_size; ++k) REQUIRE(actions[r * action_size + k] == action[k]);
  }
}
