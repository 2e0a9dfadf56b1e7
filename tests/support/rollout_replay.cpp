#include "tests/support/rollout_replay.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <stdexcept>
#include <string>
#include <vector>

#include "core/environment.hpp"
#include "core/numerics/larger.hpp"
#include "core/numerics/random.hpp"
#include "core/policies/action_distribution.hpp"
#include "core/policies/policy_kernel.hpp"
#include "core/rollouts/episode_end.hpp"
#include "device/stepping/environment_types.hpp"

namespace prl {
namespace {

void raise_to(double& largest, double difference) { largest = larger(largest, difference); }

double apart(float a, float b) { return std::abs(static_cast<double>(a) - static_cast<double>(b)); }

bool same_bits(const float* a, const float* b, std::size_t count) {
  return std::memcmp(a, b, count * sizeof(float)) == 0;
}

// How far `drawn` lies outside of what the distribution gives to `action`.
double outside(const float* logits, int count, int action, float drawn) {
  const double normaliser = static_cast<double>(log_sum_exp(logits, count));
  double below = 0.0, above = 1.0;
  for (int k = 0; k < count; ++k) {
    const double probability = std::exp(static_cast<double>(logits[k]) - normaliser);
    if (k < action) below += probability;
    if (k == action && k < count - 1) above = below + probability;
  }
  return std::max({0.0, below - static_cast<double>(drawn), static_cast<double>(drawn) - above});
}

template <Environment E>
class Replay final : public RolloutReplay {
 public:
  static constexpr int kHeadSize = E::kDiscrete ? E::kActionCount : E::kActionSize;

  Replay(const PolicyRolloutSetting& setting, const NetworkLayout& layout)
      : seed_(setting.seed),
        kernel_(layout, setting.environments),
        states_(static_cast<std::size_t>(setting.environments)),
        elapsed_(states_.size()),
        observations_(states_.size() * E::kObservationSize),
        heads_(states_.size() * kHeadSize),
        values_(states_.size()) {
    for (std::size_t i = 0; i < states_.size(); ++i) begin_episode(i);
  }

  ReplayDifference follow(const float* parameters, const TimeMajorSegment& segment) override {
    ReplayDifference difference;
    for (std::int32_t t = 0; t < segment.steps; ++t) {
      compare_choices(parameters, segment, t, difference);
      const bool cut = step_all(segment, t, difference);
      if (cut) compare_bootstrap(parameters, segment, t, difference);
      ++steps_;
      for (std::size_t i = 0; i < states_.size(); ++i) {
        if (segment.ends[segment.row(t, static_cast<std::int64_t>(i))] != 0) begin_episode(i);
      }
    }
    return difference;
  }

 private:
  int rows() const { return static_cast<int>(states_.size()); }

  void begin_episode(std::size_t i) {
    Rng rng(seed_, RandomPurpose::kReset, static_cast<std::uint32_t>(i), steps_);
    E::reset(states_[i], rng);
    elapsed_[i] = 0;
  }

  void observe_all() {
    for (std::size_t i = 0; i < states_.size(); ++i) {
      E::observe(states_[i], observations_.data() + i * E::kObservationSize);
    }
  }

  void compare_choices(const float* parameters, const TimeMajorSegment& segment, std::int32_t t,
                       ReplayDifference& difference) {
    observe_all();
    const std::size_t first = segment.row(t, 0);
    difference.same_environments &=
        same_bits(observations_.data(), segment.observations + first * E::kObservationSize, observations_.size());
    kernel_.forward(parameters, observations_.data(), rows(), heads_.data(), values_.data());
    const float* log_std = parameters + kernel_.layout().log_std_offset;
    for (std::size_t i = 0; i < states_.size(); ++i) {
      const float* head = heads_.data() + i * kHeadSize;
      const float* action = segment.actions + (first + i) * E::kActionSize;
      raise_to(difference.values, apart(values_[i], segment.values[first + i]));
      Rng rng(seed_, RandomPurpose::kAction, static_cast<std::uint32_t>(i), steps_);
      float log_prob;
      if constexpr (E::kDiscrete) {
        const int chosen = static_cast<int>(action[0]);
        log_prob = categorical_log_prob(head, kHeadSize, chosen);
        raise_to(difference.actions, outside(head, kHeadSize, chosen, rng.uniform<float>()));
      } else {
        std::array<float, E::kActionSize> sampled;
        log_prob = gaussian_log_prob(head, log_std, action, kHeadSize);
        sample_gaussian(head, log_std, kHeadSize, rng, sampled.data());
        for (std::size_t d = 0; d < sampled.size(); ++d) raise_to(difference.actions, apart(sampled[d], action[d]));
      }
      raise_to(difference.log_probs, apart(log_prob, segment.log_probs[first + i]));
    }
  }

  // Returns whether some environment's recursion is cut.
  bool step_all(const TimeMajorSegment& segment, std::int32_t t, ReplayDifference& difference) {
    bool some_cut = false;
    for (std::size_t i = 0; i < states_.size(); ++i) {
      const std::size_t row = segment.row(t, static_cast<std::int64_t>(i));
      const typename E::Outcome outcome = E::step(states_[i], segment.actions + row * E::kActionSize);
      const bool truncated = ++elapsed_[i] >= E::kTimeLimit;
      const auto ends =
          static_cast<std::uint8_t>((outcome.terminated ? kTerminated : 0) | (truncated ? kTruncated : 0));
      const bool same = same_bits(&outcome.reward, segment.rewards + row, 1) && ends == segment.ends[row] &&
                        (is_cut(segment, t, row) || segment.bootstrap[row] == 0.0F);
      difference.same_environments &= same;
      some_cut |= is_cut(segment, t, row);
    }
    return some_cut;
  }

  void compare_bootstrap(const float* parameters, const TimeMajorSegment& segment, std::int32_t t,
                         ReplayDifference& difference) {
    observe_all();
    kernel_.forward_value(parameters, observations_.data(), rows(), values_.data());
    for (std::size_t i = 0; i < states_.size(); ++i) {
      const std::size_t row = segment.row(t, static_cast<std::int64_t>(i));
      if (is_cut(segment, t, row)) raise_to(difference.values, apart(values_[i], segment.bootstrap[row]));
    }
  }

  static bool is_cut(const TimeMajorSegment& segment, std::int32_t t, std::size_t row) {
    return segment.ends[row] == kTruncated || (t == segment.steps - 1 && segment.ends[row] == 0);
  }

  std::uint64_t seed_;
  std::uint64_t steps_ = 0;
  PolicyKernel kernel_;
  std::vector<typename E::State> states_;
  std::vector<std::int32_t> elapsed_;
  std::vector<float> observations_;
  std::vector<float> heads_;
  std::vector<float> values_;
};

}  // namespace

double ReplayDifference::largest() const {
  double largest = 0.0;
  for (const double difference : {log_probs, values, actions}) raise_to(largest, difference);
  return largest;
}

std::unique_ptr<RolloutReplay> rollout_replay(const PolicyRolloutSetting& setting, const NetworkLayout& layout) {
  std::unique_ptr<RolloutReplay> replay;
  const bool known = visit_environment(setting.environment, [&](auto type) {
    replay = std::make_unique<Replay<typename decltype(type)::type>>(setting, layout);
  });
  if (!known) {
    throw std::invalid_argument("no environment is called '" + std::string(setting.environment) + "': see prl list");
  }
  return replay;
}

}  // namespace prl
