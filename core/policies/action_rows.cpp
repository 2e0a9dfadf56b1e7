#include "core/policies/action_rows.hpp"

#include <algorithm>

#include "core/numerics/loop_hints.hpp"
#include "core/numerics/random_blocks.hpp"
#include "core/policies/action_distribution.hpp"
#include "core/policies/multi_categorical.hpp"

namespace prl {
namespace {

constexpr int kWords = static_cast<int>(std::tuple_size_v<PhiloxBlock>);
constexpr int kWordsOfNormal = 2;

}  // namespace

std::span<const float> ActionRows::log_probs(const float* heads, const float* actions, int rows) {
  if (spec_.action_kind == ActionKind::kContinuous) {
    gaussian_log_probs(heads, actions, rows);
  } else if (spec_.action_kind == ActionKind::kMultiDiscrete) {
    multi_categorical_log_probs(heads, actions, rows);
  } else {
    normalise(heads, rows);
    categorical_log_probs(heads, actions, rows);
  }
  return std::span(log_probs_).first(static_cast<std::size_t>(rows));
}

void ActionRows::sample(const float* heads, std::uint64_t seed, std::uint64_t step,
                        std::span<const std::uint32_t> environments, float* actions, float* log_probs) {
  const bool gaussian = spec_.action_kind == ActionKind::kContinuous;
  const int rows = static_cast<int>(environments.size());
  for (int first = 0; first < rows; first += kLaneCount) {
    const int count = std::min(kLaneCount, rows - first);
    std::array<std::uint32_t, kLaneCount> numbers{};
    std::copy_n(environments.begin() + first, count, numbers.begin());
    const float* group = heads + first * spec_.head_size;
    float* chosen = actions + first * spec_.action_size();
    if (gaussian) {
      sample_gaussians(group, count, seed, step, numbers.data(), chosen);
      gaussian_log_probs(group, chosen, count);
    } else if (spec_.action_kind == ActionKind::kMultiDiscrete) {
      for (int r = 0; r < count; ++r) {
        Rng rng(seed, RandomPurpose::kAction, numbers[static_cast<std::size_t>(r)], step);
        choose_multi_categorical(group + r * spec_.head_size, spec_.action_counts, &rng,
                                 chosen + r * spec_.action_size());
      }
      multi_categorical_log_probs(group, chosen, count);
    } else {
      normalise(group, count);
      sample_categories(group, count, seed, step, numbers.data(), chosen);
      categorical_log_probs(group, chosen, count);
    }
    std::copy_n(log_probs_.begin(), count, log_probs + first);
  }
}

void ActionRows::gaussian_log_probs(const float* heads, const float* actions, int rows) {
  const int size = spec_.head_size;
  if (spec_.sde) {
    for (int r = 0; r < rows; ++r) {
      log_probs_[static_cast<std::size_t>(r)] =
          gaussian_log_prob(heads + r * size, log_std_ + r * size, actions + r * size, size);
    }
    return;
  }
  std::fill_n(log_probs_.begin(), rows, 0.0F);
  for (int d = 0; d < size; ++d) {
    const float log_std = log_std_[d];
    const float inverse_std = fast_exp(-log_std);
    PRL_INDEPENDENT_ITERATIONS
    for (int r = 0; r < rows; ++r) {
      const float z = (actions[r * size + d] - heads[r * size + d]) * inverse_std;
      log_probs_[static_cast<std::size_t>(r)] += gaussian_log_density(z, log_std);
    }
  }
}

void ActionRows::normalise(const float* heads, int rows) {
  const int size = spec_.head_size;
  Column largest{}, sums{};
  for (int r = 0; r < rows; ++r) largest[static_cast<std::size_t>(r)] = heads[r * size];
  for (int k = 1; k < size; ++k) {
    PRL_INDEPENDENT_ITERATIONS
    for (int r = 0; r < rows; ++r) {
      float& most = largest[static_cast<std::size_t>(r)];
      most = heads[r * size + k] > most ? heads[r * size + k] : most;
    }
  }
  for (int k = 0; k < size; ++k) {
    PRL_INDEPENDENT_ITERATIONS
    for (int r = 0; r < rows; ++r) {
      const auto n = static_cast<std::size_t>(r);
      sums[n] += fast_exp(heads[r * size + k] - largest[n]);
    }
  }
  for (std::size_t n = 0; n < static_cast<std::size_t>(rows); ++n) normalisers_[n] = largest[n] + fast_log(sums[n]);
}

void ActionRows::categorical_log_probs(const float* heads, const float* actions, int rows) {
  for (int r = 0; r < rows; ++r) {
    const auto n = static_cast<std::size_t>(r);
    log_probs_[n] = heads[r * spec_.head_size + static_cast<int>(actions[r])] - normalisers_[n];
  }
}

void ActionRows::multi_categorical_log_probs(const float* heads, const float* actions, int rows) {
  for (int r = 0; r < rows; ++r) {
    log_probs_[static_cast<std::size_t>(r)] =
        multi_categorical_log_prob(heads + r * spec_.head_size, spec_.action_counts, actions + r * spec_.action_size());
  }
}

void ActionRows::sample_gaussians(const float* heads, int rows, std::uint64_t seed, std::uint64_t step,
                                  const std::uint32_t* environments, float* actions) const {
  const int size = spec_.head_size;
  std::array<std::uint32_t, kWords * kLaneCount> words;
  std::array<float, kLaneCount> normals;
  for (int d = 0; d < size; ++d) {
    const int word = d * kWordsOfNormal % kWords;
    if (word == 0) {
      const auto block = static_cast<std::uint32_t>(d * kWordsOfNormal / kWords);
      random_blocks(seed, RandomPurpose::kAction, step, environments, block, words.data());
    }
    const std::uint32_t* own = words.data() + word * kLaneCount;
    PRL_INDEPENDENT_ITERATIONS
    for (std::size_t i = 0; i < normals.size(); ++i) normals[i] = normal_float(own[i], own[i + kLaneCount]);
    const float deviation = fast_exp(log_std_[d]);
    for (int r = 0; r < rows; ++r) {
      actions[r * size + d] = multiply_add(deviation, normals[static_cast<std::size_t>(r)], heads[r * size + d]);
    }
  }
}

void ActionRows::sample_categories(const float* heads, int rows, std::uint64_t seed, std::uint64_t step,
                                   const std::uint32_t* environments, float* actions) const {
  const int size = spec_.head_size;
  std::array<std::uint32_t, kWords * kLaneCount> words;
  random_blocks(seed, RandomPurpose::kAction, step, environments, 0, words.data());
  std::array<float, kLaneCount> remaining;
  for (std::size_t i = 0; i < remaining.size(); ++i) remaining[i] = uniform_float(words[i]);
  std::fill_n(actions, rows, 0.0F);
  // What remains of a uniform number only falls, so that the action is how many times it was not yet below 0.
  for (int k = 0; k < size - 1; ++k) {
    PRL_INDEPENDENT_ITERATIONS
    for (int r = 0; r < rows; ++r) {
      float& left = remaining[static_cast<std::size_t>(r)];
      left -= fast_exp(heads[r * size + k] - normalisers_[static_cast<std::size_t>(r)]);
      actions[r] += left < 0.0F ? 0.0F : 1.0F;
    }
  }
}

}  // namespace prl
