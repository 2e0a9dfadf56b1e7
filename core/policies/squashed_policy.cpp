#include "core/policies/squashed_policy.hpp"

namespace prl {

SquashedPolicy::SquashedPolicy(const NetworkLayout& layout, std::uint64_t seed, int max_rows,
                               const ExplorationSetting& exploration)
    : seed_(seed),
      exploration_(exploration),
      kernel_(layout, max_rows),
      heads_(area(max_rows, layout.policy_head.outputs)),
      deviations_(layout.spec, max_rows),
      noise_(layout.spec, seed, max_rows) {}

const float* SquashedPolicy::write_means(const float* parameters, const ObservationBatch& batch, float* means) {
  const float* features = kernel_.forward_policy(parameters, batch.observations, batch.rows(), heads_.data());
  for (int i = 0; i < batch.rows(); ++i) {
    const float* head = heads_.data() + area(i, kernel_.layout().policy_head.outputs);
    for (int j = 0; j < spec().head_size; ++j) *means++ = spec().sde ? clipped_sde_mean(head[j]) : head[j];
  }
  return features;
}

void SquashedPolicy::add_independent_noise(const float* parameters, const float* features,
                                           const ObservationBatch& batch, RandomPurpose purpose, float* actions) {
  const int size = spec().head_size;
  const float* log_stds = heads_.data() + size;
  if (spec().sde) log_stds = deviations_.compute(parameters + kernel_.layout().log_std_offset, features, batch.rows());
  for (int i = 0; i < batch.rows(); ++i) {
    const float* log_std = log_stds + area(i, kernel_.layout().policy_head.outputs);
    Rng rng(seed_, purpose, batch.environments[static_cast<std::size_t>(i)], batch.step);
    for (int j = 0; j < size; ++j)
      *actions++ += fast_exp(spec().sde ? log_std[j] : clipped_log_std(log_std[j])) * rng.normal();
  }
}

void SquashedPolicy::squash(int rows, float* actions) const {
  for (int i = 0; i < rows; ++i) {
    for (std::size_t j = 0; j < spec().action_low.size(); ++j, ++actions) {
      const float low = spec().action_low[j];
      const float high = spec().action_high[j];
      *actions = std::min(std::max(low + 0.5F * (fast_tanh(*actions) + 1.0F) * (high - low), low), high);
    }
  }
}

void SquashedPolicy::act(const float* parameters, const ObservationBatch& batch, const Decisions& out) {
  std::fill_n(out.log_probs, batch.rows(), 0.0F);
  std::fill_n(out.values, batch.rows(), 0.0F);
  if (static_cast<double>(batch.scheduled_step()) * exploration_.environments < exploration_.random_steps) {
    float* action = out.actions;
    for (const std::uint32_t environment : batch.environments) {
      Rng rng(seed_, RandomPurpose::kAction, environment, batch.step);
      for (std::size_t j = 0; j < spec().action_low.size(); ++j)
        *action++ = rng.uniform(spec().action_low[j], spec().action_high[j]);
    }
    return;
  }
  const float* features = write_means(parameters, batch, out.actions);
  if (spec().sde) {
    noise_.add(parameters + kernel_.layout().log_std_offset, features, batch, out.actions);
  } else {
    add_independent_noise(parameters, features, batch, RandomPurpose::kAction, out.actions);
  }
  squash(batch.rows(), out.actions);
}

void SquashedPolicy::values(const float* /*parameters*/, const float* /*observations*/, int rows,
                            bool /*action_values*/, float* values) {
  std::fill_n(values, rows, 0.0F);
}

void SquashedPolicy::evaluate(const float* parameters, const ObservationBatch& batch, EvaluationAction mode,
                              float* actions) {
  const float* features = write_means(parameters, batch, actions);
  if (mode == EvaluationAction::kSampled)
    add_independent_noise(parameters, features, batch, RandomPurpose::kEvaluationAction, actions);
  squash(batch.rows(), actions);
}

}  // namespace prl
