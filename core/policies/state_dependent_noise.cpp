#include "core/policies/state_dependent_noise.hpp"

#include "core/numerics/matrix_product.hpp"

namespace prl {

StateDependentDeviations::StateDependentDeviations(const NetworkSpec& spec, int max_rows)
    : features_(spec.sde ? spec.policy_features() : 0),
      actions_(spec.log_std_stride()),
      squared_features_(area(max_rows, features_)),
      squared_sigmas_(area(features_, actions_)),
      variances_(area(max_rows, actions_)),
      log_stds_(area(max_rows, actions_)) {}

const float* StateDependentDeviations::compute(const float* log_sigma, const float* features, int rows) {
  for (std::size_t i = 0; i < area(rows, features_); ++i) squared_features_[i] = features[i] * features[i];
  for (std::size_t i = 0; i < squared_sigmas_.size(); ++i) squared_sigmas_[i] = fast_exp(2.0F * log_sigma[i]);
  multiply_whole(rows, features_, actions_, squared_features_.data(), squared_sigmas_.data(), variances_.data());
  for (std::size_t i = 0; i < area(rows, actions_); ++i) {
    variances_[i] += 1e-6F;
    log_stds_[i] = 0.5F * fast_log(variances_[i]);
  }
  return log_stds_.data();
}

StateDependentNoise::StateDependentNoise(const NetworkSpec& spec, std::uint64_t seed, int max_rows)
    : features_(spec.sde ? spec.policy_features() : 0),
      actions_(spec.head_size),
      interval_(spec.sde_interval),
      seed_(seed),
      matrices_(area(max_rows, features_) * static_cast<std::size_t>(actions_)) {}

void StateDependentNoise::add(const float* log_sigma, const float* features, const ObservationBatch& batch,
                              float* actions) {
  const int age = interval_ > 0 ? batch.step_of_segment % interval_ : batch.step_of_segment;
  const std::uint64_t due = batch.step - static_cast<std::uint64_t>(age);
  const std::size_t size = area(features_, actions_);
  float* matrix = matrices_.data();
  for (const std::uint32_t environment : batch.environments) {
    if (age == 0 || due != drawn_at_) {
      Rng rng(seed_, RandomPurpose::kExplorationMatrix, environment, due);
      for (std::size_t i = 0; i < size; ++i) matrix[i] = fast_exp(log_sigma[i]) * rng.normal();
    }
    for (int l = 0; l < features_; ++l, matrix += actions_) {
      for (int j = 0; j < actions_; ++j) actions[j] = multiply_add(features[l], matrix[j], actions[j]);
    }
    features += features_;
    actions += actions_;
  }
  drawn_at_ = due;
}

}  // namespace prl
