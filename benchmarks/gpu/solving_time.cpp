#include "benchmarks/gpu/solving_time.hpp"

#include <algorithm>
#include <atomic>
#include <cmath>
#include <cstddef>
#include <limits>
#include <numeric>

#include "benchmarks/gpu/place.hpp"
#include "core/policies/policy_evaluation.hpp"

namespace prl::gpu {
namespace {

constexpr int kEvaluationEpisodes = 50;

// Mean return of episodes with the mean action, on the processor.
double evaluate(const EnvironmentEntry& entry, const NetworkLayout& layout, const std::vector<float>& parameters) {
  const std::atomic<bool> stop{false};
  const std::vector<double> returns =
      entry.evaluate(layout, parameters.data(), {0, kEvaluationEpisodes}, kSeed, EvaluationAction::kMean, stop);
  return std::accumulate(returns.begin(), returns.end(), 0.0) / static_cast<double>(returns.size());
}

}  // namespace

std::vector<float> first_parameters(const NetworkLayout& layout, float log_std) {
  std::vector<float> parameters(layout.parameter_count);
  Rng rng(kSeed, RandomPurpose::kInitialisation, 2, 0);
  const auto draw = [&](const DenseLayer& layer, float gain) {
    const float deviation = gain / std::sqrt(static_cast<float>(layer.inputs));
    for (std::size_t n = 0; n < layer.weight_count(); ++n)
      parameters[layer.weight_offset + n] = deviation * rng.normal();
  };
  for (const auto& stack : layout.stacks) {
    for (const DenseLayer& layer : stack) draw(layer, 1.41421356F);
  }
  draw(layout.policy_head, 0.01F);
  draw(layout.value_head, 1.0F);
  for (std::size_t d = 0; d < layout.log_std_count; ++d) parameters[layout.log_std_offset + d] = log_std;
  return parameters;
}

double relative_distance(const std::vector<float>& a, const std::vector<float>& b) {
  double difference = 0.0, size = 0.0;
  for (std::size_t n = 0; n < a.size(); ++n) {
    difference += std::pow(static_cast<double>(a[n]) - static_cast<double>(b[n]), 2);
    size += std::pow(static_cast<double>(b[n]), 2);
  }
  return std::sqrt(difference / size);
}

void time_to_threshold(Report& report, const std::string& name, const SolvingCase& wanted, const NetworkLayout& layout,
                       const Training& training) {
  const EnvironmentEntry& entry = *find_environment(wanted.environment);
  const std::string environment(wanted.environment);
  double seconds = 0.0, best = -std::numeric_limits<double>::infinity();
  for (int round = 1; round <= wanted.rounds; ++round) {
    seconds += training.round();
    best = std::max(best, evaluate(entry, layout, training.parameters()));
    if (best < wanted.threshold) continue;
    const double steps = static_cast<double>(round) * wanted.environments * wanted.steps;
    report.time(name + "/" + environment, seconds, "steps/s", steps);
    return;
  }
  report.check(name + "/" + environment, false, wanted.threshold - best);
}

}  // namespace prl::gpu
