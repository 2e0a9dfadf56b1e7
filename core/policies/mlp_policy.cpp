#include "core/policies/mlp_policy.hpp"

#include <algorithm>

#include "core/policies/action_rows.hpp"
#include "core/policies/action_values.hpp"
#include "core/policies/multi_categorical.hpp"

namespace prl {

float choose_action(const NetworkSpec& spec, const float* head, const float* log_std, Rng* rng, float* action) {
  if (spec.action_kind == ActionKind::kContinuous) {
    if (rng != nullptr) {
      sample_gaussian(head, log_std, spec.head_size, *rng, action);
    } else {
      std::copy_n(head, spec.head_size, action);
    }
    return gaussian_log_prob(head, log_std, action, spec.head_size);
  }
  if (spec.action_kind == ActionKind::kMultiDiscrete) {
    choose_multi_categorical(head, spec.action_counts, rng, action);
    return multi_categorical_log_prob(head, spec.action_counts, action);
  }
  const int index =
      rng != nullptr ? sample_categorical(head, spec.head_size, *rng) : greedy_categorical(head, spec.head_size);
  action[0] = static_cast<float>(index);
  return categorical_log_prob(head, spec.head_size, index);
}

bool replace_masked_actions(const NetworkSpec& spec, const float* head, float* action) {
  bool replaced = false;
  for (int d = 0; spec.mask_size() > 0 && d < spec.action_size(); ++d) {
    const int count = spec.action_counts.empty() ? spec.head_size : spec.action_counts[area(d, 1)];
    if (head[static_cast<int>(action[d])] == kMaskedLogit) {
      action[d] = static_cast<float>(greedy_categorical(head, count));
      replaced = true;
    }
    head += count;
  }
  return replaced;
}

MlpPolicy::MlpPolicy(const NetworkLayout& layout, std::uint64_t seed, int max_rows,
                     const ExplorationSetting& exploration)
    : seed_(seed),
      exploration_(exploration),
      kernel_(layout, max_rows),
      heads_(area(max_rows, layout.spec.head_size)),
      deviations_(layout.spec, max_rows),
      noise_(layout.spec, seed, max_rows) {}

void MlpPolicy::act_with_sde(const float* parameters, const ObservationBatch& batch, const Decisions& out) {
  const int size = spec().head_size;
  const float* log_sigma = parameters + kernel_.layout().log_std_offset;
  const float* features = kernel_.forward_policy(parameters, batch.observations, batch.rows(), heads_.data());
  const float* log_stds = deviations_.compute(log_sigma, features, batch.rows());
  std::copy_n(heads_.data(), area(batch.rows(), size), out.actions);
  noise_.add(log_sigma, features, batch, out.actions);
  for (int i = 0; i < batch.rows(); ++i) {
    out.log_probs[i] = gaussian_log_prob(head(i), log_stds + area(i, size), out.actions + area(i, size), size);
  }
  kernel_.forward_value(parameters, batch.observations, batch.rows(), out.values);
}

void MlpPolicy::act(const float* parameters, const ObservationBatch& batch, const Decisions& out) {
  kernel_.parameters_unchanged(batch.step_of_segment > 0);
  if (spec().sde) return act_with_sde(parameters, batch, out);
  kernel_.forward(parameters, batch.observations, batch.rows(), heads_.data(), out.values);
  if (exploration_.kind == Exploration::kSampled) {
    ActionRows(spec(), parameters + kernel_.layout().log_std_offset)
        .sample(heads_.data(), seed_, batch.step, batch.environments, out.actions, out.log_probs);
    for (int i = 0; spec().masked && i < batch.rows(); ++i) {
      float* const action = out.actions + area(i, spec().action_size());
      if (!replace_masked_actions(spec(), head(i), action)) continue;
      out.log_probs[i] = ActionRows(spec(), nullptr).log_probs(head(i), action, 1).front();
    }
    return;
  }
  const int count = spec().head_size;
  for (int i = 0; i < batch.rows(); ++i) {
    const std::uint32_t environment = batch.environments[static_cast<std::size_t>(i)];
    Rng rng(seed_, RandomPurpose::kAction, environment, batch.step);
    const float epsilon = epsilon_of(exploration_, static_cast<int>(environment), batch.scheduled_step());
    const int action = epsilon_greedy(head(i), count, epsilon, rng, out.log_probs[i]);
    out.actions[i] = static_cast<float>(action);
    if (out.chosen_values == nullptr) continue;
    out.chosen_values[i] = action_value(head(i), out.values[i], count, action, exploration_.dueling);
    out.values[i] = greatest_action_value(head(i), out.values[i], count, exploration_.dueling);
  }
}

void MlpPolicy::values(const float* parameters, const float* observations, int rows, bool action_values,
                       float* values) {
  if (!action_values) return kernel_.forward_value(parameters, observations, rows, values);
  kernel_.forward(parameters, observations, rows, heads_.data(), values);
  for (int i = 0; i < rows; ++i) {
    values[i] = greatest_action_value(head(i), values[i], spec().head_size, exploration_.dueling);
  }
}

void MlpPolicy::evaluate(const float* parameters, const ObservationBatch& batch, EvaluationAction mode,
                         float* actions) {
  kernel_.parameters_unchanged(batch.step > 0);
  const float* features = kernel_.forward_policy(parameters, batch.observations, batch.rows(), heads_.data());
  const float* log_stds = parameters + kernel_.layout().log_std_offset;
  if (spec().sde) log_stds = deviations_.compute(log_stds, features, batch.rows());
  for (int i = 0; i < batch.rows(); ++i) {
    Rng rng(seed_, RandomPurpose::kEvaluationAction, batch.environments[static_cast<std::size_t>(i)], batch.step);
    float* const action = actions + area(i, spec().action_size());
    if (float log_prob = 0.0F; mode == EvaluationAction::kEpsilonGreedy) {
      *action = static_cast<float>(epsilon_greedy(head(i), spec().head_size, kEvaluationEpsilon, rng, log_prob));
      continue;
    }
    choose_action(spec(), head(i), log_stds + area(i, spec().log_std_stride()),
                  mode == EvaluationAction::kSampled ? &rng : nullptr, action);
    replace_masked_actions(spec(), head(i), action);
  }
}

}  // namespace prl
