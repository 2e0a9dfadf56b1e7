#include "runner/tune/search.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "runner/tune/search_methods.hpp"

namespace prl {
namespace {

TrialSetting grid_setting(const SettingSpace& space, int number) {
  TrialSetting setting(space.size());
  auto left = static_cast<std::size_t>(number);
  for (std::size_t d = space.size(); d-- > 0;) {
    const std::vector<std::string>& values = space[d].values;
    setting[d] = values[left % values.size()];
    left /= values.size();
  }
  return setting;
}

}  // namespace

int combinations_of(const SettingSpace& space) {
  double count = 1.0;
  for (const Dimension& dimension : space) count *= static_cast<double>(dimension.values.size());
  return static_cast<int>(std::min(count, static_cast<double>(std::numeric_limits<int>::max())));
}

IndependentTrials::IndependentTrials(SearchPlan plan) : plan_(std::move(plan)) {
  if (plan_.kind == SearchKind::kGrid) plan_.trials = std::min(plan_.trials, combinations_of(plan_.space));
}

std::optional<Trial> IndependentTrials::next() {
  while (done_before_.contains(next_)) ++next_;
  if (next_ >= plan_.trials) return std::nullopt;
  const int number = next_++;
  if (plan_.kind == SearchKind::kGrid) return Trial{number, 0, plan_.rounds, grid_setting(plan_.space, number)};
  return Trial{number, 0, plan_.rounds, draw_setting(plan_.space, plan_.seed, number)};
}

void IndependentTrials::restore(const Trial& trial, std::optional<double> objective) {
  if (objective) done_before_.insert(trial.number);
}

std::string name_of(SearchKind kind) {
  if (kind == SearchKind::kRandom) return "random";
  if (kind == SearchKind::kGrid) return "grid";
  return kind == SearchKind::kHalving ? "asha" : "pbt";
}

std::unique_ptr<Search> make_search(const SearchPlan& plan) {
  if (plan.kind == SearchKind::kHalving) return std::make_unique<SuccessiveHalving>(plan);
  if (plan.kind == SearchKind::kPopulation) return std::make_unique<Population>(plan);
  return std::make_unique<IndependentTrials>(plan);
}

}  // namespace prl
