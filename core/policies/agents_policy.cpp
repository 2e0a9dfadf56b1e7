#include "core/policies/agents_policy.hpp"

#include <algorithm>

#include "core/policies/action_rows.hpp"
#include "core/policies/mlp_policy.hpp"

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
    std::copy_n(kernel_.layout().fields.vector.of(batch.observations, row), size,
                observations_.data() + area(row, size));
  }
  kernel_.forward_policy(parameters, observations_.data(), rows, heads_.data());
  mask_heads(kernel_.layout().fields.mask, batch.observations, rows, heads_.data());
  return numbers_.span().first(static_cast<std::size_t>(rows));
}

void AgentsPolicy::act(const float* parameters, const ObservationBatch& batch, const Decisions& out) {
  const std::span<const std::uint32_t> numbers = forward(parameters, batch);
  ActionRows(spec(), parameters + kernel_.layout().log_std_offset)
      .sample(heads_.data(), seed_, batch.step, numbers, out.actions, out.log_probs);
  for (int row = 0; row < std::ssize(numbers); ++row) {
    if (!replace_masked_actions(spec(), head(row), out.actions + row)) continue;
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
    replace_masked_actions(spec(), head(row++), action);
  }
}

}  // namespace prl
