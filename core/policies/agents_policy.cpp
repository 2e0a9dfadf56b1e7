#include "core/policies/agents_policy.hpp"

#include <algorithm>
#include <cmath>

#include "core/policies/action_rows.hpp"
#include "core/policies/mlp_policy.hpp"
#include "core/rollouts/agent_slot.hpp"

namespace prl {

AgentsPolicy::AgentsPolicy(const NetworkLayout& layout, std::uint64_t seed, int max_worlds)
    : seed_(seed),
      kernel_(layout, max_worlds * layout.spec.agents),
      observations_(area(max_worlds * layout.spec.agents, layout.spec.observation_size)),
      heads_(area(max_worlds * layout.spec.agents, layout.spec.head_size)),
      numbers_(area(max_worlds, layout.spec.agents)) {}

std::span<const std::uint32_t> AgentsPolicy::forward(const float* parameters, const ObservationBatch& batch) {
  const auto agents = static_cast<std::uint32_t>(spec().agents);
  const int size = spec().observation_size;
  const int rows = batch.rows() * spec().agents;
  for (int row = 0; row < rows; ++row) {
    const auto n = static_cast<std::uint32_t>(row);
    numbers_[n] = batch.environments[n / agents] * agents + n % agents;
    std::copy_n(AgentSlot(spec(), batch.observations, row).observation(), size, observations_.data() + area(row, size));
  }
  kernel_.forward_policy(parameters, observations_.data(), rows, heads_.data());
  for (int row = 0; row < rows; ++row)
    mask_logits(AgentSlot(spec(), batch.observations, row).mask(), spec().mask_size(), head(row));
  return numbers_.span().first(static_cast<std::size_t>(rows));
}

bool AgentsPolicy::replace_if_masked(int row, float* action) {
  if (spec().mask_size() == 0 || !std::isinf(head(row)[static_cast<int>(*action)])) return false;
  *action = static_cast<float>(greedy_categorical(head(row), spec().head_size));
  return true;
}

void AgentsPolicy::act(const float* parameters, const ObservationBatch& batch, const Decisions& out) {
  const std::span<const std::uint32_t> numbers = forward(parameters, batch);
  ActionRows(spec(), parameters + kernel_.layout().log_std_offset)
      .sample(heads_.data(), seed_, batch.step, numbers, out.actions, out.log_probs);
  for (int row = 0; row < std::ssize(numbers); ++row) {
    if (!replace_if_masked(row, out.actions + row)) continue;
    out.log_probs[row] = categorical_log_prob(head(row), spec().head_size, static_cast<int>(out.actions[row]));
  }
  std::fill_n(out.values, batch.rows(), 0.0F);
}

void AgentsPolicy::values(const float* /*parameters*/, const float* /*observations*/, int rows, bool /*action_values*/,
                          float* values) {
  std::fill_n(values, rows, 0.0F);
}

void AgentsPolicy::evaluate(const float* parameters, const ObservationBatch& batch, EvaluationAction mode,
                            float* actions) {
  int row = 0;
  for (const std::uint32_t number : forward(parameters, batch)) {
    Rng rng(seed_, RandomPurpose::kEvaluationAction, number, batch.step);
    float* action = actions + area(row, spec().action_size());
    choose_action(spec(), head(row), parameters + kernel_.layout().log_std_offset,
                  mode == EvaluationAction::kSampled ? &rng : nullptr, action);
    replace_if_masked(row++, action);
  }
}

}  // namespace prl
