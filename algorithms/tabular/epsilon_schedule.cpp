#include "algorithms/tabular/epsilon_schedule.hpp"

#include <cmath>
#include <stdexcept>

#include "algorithms/tabular/number_list.hpp"

namespace prl {
namespace {

bool is_probability(double value) { return value >= 0.0 && value <= 1.0; }

}  // namespace

EpsilonSchedule parse_epsilon(std::string_view text) {
  if (const auto numbers = numbers_after(text, "constant"); numbers.size() == 1 && is_probability(numbers[0])) {
    return {numbers[0], numbers[0], 1.0};
  }
  if (const auto numbers = numbers_after(text, "linear");
      numbers.size() == 3 && is_probability(numbers[0]) && is_probability(numbers[1]) && numbers[2] >= 1.0) {
    return {numbers[0], numbers[1], numbers[2]};
  }
  throw std::invalid_argument("epsilon '" + std::string(text) +
                              "'; expected constant:E, linear:A:B:P%, total:A:B:STEPS or linear:A:B:STEPS with E, A, B "
                              "in [0, 1], P above 0 and STEPS at least 1");
}

std::string for_each_agent(std::string_view text, double run_steps, int agents) {
  const bool is_share = text.ends_with('%');
  const auto numbers = is_share ? numbers_after(text.substr(0, text.size() - 1), "linear") : numbers_after(text, "total");
  if (numbers.size() != 3 || !is_probability(numbers[0]) || !is_probability(numbers[1])) return std::string(text);
  const double steps = is_share ? run_steps * numbers[2] / 100.0 : numbers[2];
  constexpr double kMostSteps = 1e18;
  if (!(steps > 0.0 && steps <= kMostSteps)) return std::string(text);
  const auto steps_of_agent = static_cast<std::int64_t>(std::ceil(steps / std::max(1, agents)));
  return "linear:" + shortest_text(numbers[0]) + ":" + shortest_text(numbers[1]) + ":" + std::to_string(steps_of_agent);
}

std::string to_string(const EpsilonSchedule& schedule) {
  if (schedule.from == schedule.to) return "constant:" + shortest_text(schedule.from);
  return "linear:" + shortest_text(schedule.from) + ":" + shortest_text(schedule.to) + ":" +
         shortest_text(schedule.steps);
}

}  // namespace prl
