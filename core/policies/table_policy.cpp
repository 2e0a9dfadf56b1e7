#include "core/policies/table_policy.hpp"

#include "core/numerics/aligned_buffer.hpp"

namespace prl {

TableRow::TableRow(const NetworkSpec& spec, const float* table, const float* observation)
    : values_(table + area(static_cast<int>(observation[0]), spec.head_size)),
      mask_(spec.masked ? observation + 1 : nullptr),
      actions_(spec.head_size) {
  for (int action = 0; action < actions_; ++action) {
    if (!is_legal(action)) continue;
    if (legal_count_ == 0 || value(action) > best_value()) {
      first_best_ = action;
      best_count_ = 0;
    }
    ++legal_count_;
    if (is_best(action)) ++best_count_;
  }
}

int TableRow::sample(float epsilon, Rng& rng) const {
  const bool explores = rng.uniform<float>() < epsilon;
  const int candidates = explores ? legal_count_ : best_count_;
  if (candidates <= 1) return first_best_;
  std::uint32_t to_skip = rng.below(static_cast<std::uint32_t>(candidates));
  for (int action = 0; action < actions_; ++action) {
    const bool is_candidate = explores ? is_legal(action) : is_best(action);
    if (!is_candidate) continue;
    if (to_skip == 0) return action;
    --to_skip;
  }
  return first_best_;
}

double TableRow::probability(int action, double epsilon) const {
  double probability = 0.0;
  if (is_legal(action)) probability += epsilon / legal_count_;
  if (is_best(action)) probability += (1.0 - epsilon) / best_count_;
  return probability;
}

double TableRow::expected_value(double epsilon) const {
  double mean = 0.0;
  for (int action = 0; action < actions_; ++action) {
    mean += probability(action, epsilon) * static_cast<double>(value(action));
  }
  return mean;
}

TableRow TablePolicy::row_of(const float* table, const float* observations, int index) const {
  return {spec_, table, observations + area(index, spec_.step_observation_size())};
}

void TablePolicy::act(const float* parameters, const ObservationBatch& batch, const Decisions& out) {
  for (int i = 0; i < batch.rows(); ++i) {
    const std::uint32_t environment = batch.environments[static_cast<std::size_t>(i)];
    Rng rng(seed_, RandomPurpose::kAction, environment, batch.step);
    const float epsilon = epsilon_of(exploration_, static_cast<int>(environment), batch.scheduled_step());
    const TableRow row = row_of(parameters, batch.observations, i);
    const int action = row.sample(epsilon, rng);
    out.actions[i] = static_cast<float>(action);
    out.log_probs[i] = fast_log(static_cast<float>(row.probability(action, static_cast<double>(epsilon))));
    out.values[i] = row.best_value();
    if (out.chosen_values != nullptr) out.chosen_values[i] = row.value(action);
  }
}

void TablePolicy::values(const float* parameters, const float* observations, int rows, bool /*action_values*/,
                         float* values) {
  for (int i = 0; i < rows; ++i) values[i] = row_of(parameters, observations, i).best_value();
}

void TablePolicy::evaluate(const float* parameters, const ObservationBatch& batch, EvaluationAction mode,
                           float* actions) {
  for (int i = 0; i < batch.rows(); ++i) {
    const TableRow row = row_of(parameters, batch.observations, i);
    int action = row.first_best_action();
    if (mode != EvaluationAction::kMean) {
      Rng rng(seed_, RandomPurpose::kEvaluationAction, batch.environments[static_cast<std::size_t>(i)], batch.step);
      action = row.sample(kEvaluationEpsilon, rng);
    }
    actions[i] = static_cast<float>(action);
  }
}

}  // namespace prl
